//go:build unix

package promises

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/test/harness/scenario"
)

// semaphore returns the semaphore "k" with a limit of 1 and a TTL of n seconds.
func (e *site) semaphore(c *scenario.Client, n float64) *holdfast.Semaphore {
	return c.Semaphore("k", 1, &holdfast.SemaphoreOptions{TTL: e.Sec(n), NoRenew: true})
}

func TestB125SkewedClientTakesNoPermit(t *testing.T) {
	ctx := context.Background()
	eachStore(t, waiting, func(e *site) {
		e.needKind(driver.Permit)
		l := e.Granted(e.semaphore(e.Client(), 10).Acquire(ctx, 1))
		_, err := e.Direct().Try(ctx, driver.Request{ // from a client whose clock is an hour ahead
			Name: "k", Kind: driver.Permit, Owner: "skewed:1", TTL: e.Sec(10), NotAfter: time.Now().Add(time.Hour),
			Fair: true, Permits: 1, Capacity: 1,
		})
		if _, busy := errors.AsType[*driver.Busy](err); !busy {
			e.Errorf("a skewed client got %v, want Busy", err)
		}
		e.Unlock(l)
	})
}
