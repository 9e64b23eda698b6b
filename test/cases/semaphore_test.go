//go:build unix

package cases_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
)

// semaphore returns the semaphore "k" with a limit of 1 and a TTL of n seconds.
func (e *env) semaphore(c *client, n float64) *holdfast.Semaphore {
	return c.Semaphore("k", 1, &holdfast.SemaphoreOptions{TTL: e.sec(n), NoRenew: true})
}

func TestB125SkewedClientTakesNoPermit(t *testing.T) {
	ctx := context.Background()
	eachFairStore(t, func(e *env) {
		if !e.direct.Profile().Supports(driver.Permit) {
			e.Skip("not applicable: the layout has no semaphores")
		}
		l := e.granted(e.semaphore(e.client(), 10).Acquire(ctx, 1))
		_, err := e.direct.Try(ctx, driver.Request{ // from a client whose clock is an hour ahead
			Name: "k", Kind: driver.Permit, Owner: "skewed:1", TTL: e.sec(10), NotAfter: time.Now().Add(time.Hour),
			Fair: true, Permits: 1, Capacity: 1,
		})
		if _, busy := errors.AsType[*driver.Busy](err); !busy {
			e.Errorf("a skewed client got %v, want Busy", err)
		}
		e.unlock(l)
	})
	for name, step := range map[string]time.Duration{"behind": -time.Hour, "ahead": time.Hour} {
		inOwnRedis(t, "clients an hour "+name, redistest.Spec{Clock: true}, func(e *env) {
			e.redis.Skew(-step)
			a, b := e.client(), e.client()
			begin := time.Now()
			expired := e.granted(e.semaphore(a, 4).Acquire(ctx, 1))
			wait, cancel := context.WithTimeout(ctx, e.sec(60))
			defer cancel()
			l := e.granted(e.semaphore(b, 10).Acquire(wait, 1))
			if took := time.Since(begin); took < e.sec(4) {
				e.Errorf("a permit for %v returned after %v", e.sec(4), took)
			}
			e.wantErr(expired.Unlock(), holdfast.ErrLost)
			e.unlock(l)
		})
	}
}
