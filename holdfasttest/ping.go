package holdfasttest

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/engine"
	"github.com/holdfast-go/holdfast/internal/lockerr"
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

// Ping implements driver.Store. A memory store that replies can always grant locks.
func (p pinger) Ping(ctx context.Context) error {
	limit := lockerr.Limit{Duration: p.timeout, Setting: lockerr.LocalRequestSetting}
	return lockerr.ForRead(limit.Do(ctx, func(ctx context.Context) error {
		_, err := p.Inspect(ctx, "ping")
		return err
	}))
}
