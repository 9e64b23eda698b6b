package holdfasttest

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/engine"
)

// pinger sends Ping through the simulated network, so that a health check sees faults.
type pinger struct {
	*drivertest.Faulty
	timeout time.Duration
}

func newPinger(net *drivertest.Faulty, o *holdfast.Options) pinger {
	if o == nil || o.Timeout == 0 {
		return pinger{net, engine.DefaultTimeout}
	}
	return pinger{net, o.Timeout}
}

// Ping implements driver.Pinger. A memory store that replies can always grant locks.
func (p pinger) Ping(ctx context.Context) error {
	reqCtx, cancel := context.WithTimeout(ctx, p.timeout)
	defer cancel()
	_, err := p.Inspect(reqCtx, "ping")
	if err != nil && reqCtx.Err() != nil && ctx.Err() == nil {
		return fmt.Errorf("%w: no reply within %v", driver.ErrUnavailable, p.timeout)
	}
	return err
}
