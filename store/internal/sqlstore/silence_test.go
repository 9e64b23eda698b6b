package sqlstore

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// idlePool is a backend with idle connections.
type idlePool struct {
	*fake
	owned bool
	idle  int
}

func (p *idlePool) OwnsPool() bool     { return p.owned }
func (p *idlePool) IdleConns() int     { return p.idle }
func (p *idlePool) CloseIdle(keep int) { p.idle = min(p.idle, keep) }

func renewerOf(s *Store, name string) func(context.Context) error {
	return func(ctx context.Context) (err error) {
		s.Renew(ctx, []driver.Hold{{Name: name, TTL: time.Minute}}, func(_ int, _ driver.Validity, e error) { err = e })
		return err
	}
}

func TestRenewalPassesStatementsOnlyAfterASilence(t *testing.T) {
	for _, owned := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			s := New(&idlePool{fake: &fake{t: t, sizes: map[string][]int{}}, owned: owned}, driver.Profile{})
			defer s.Close(context.Background())
			for range MaxCalls {
				go renewerOf(s, "silent")(lockerr.Patient(t.Context()))
			}
			synctest.Wait()
			// The first waits through the silence, and the reply to the second ends it.
			for i, want := range []bool{false, owned, false} {
				if err := lockerr.Request(3*time.Second).Do(t.Context(), renewerOf(s, "a")); (err == nil) != want {
					t.Errorf("own pool %t: renewal %d returned %v", owned, i, err)
				}
			}
		})
	}
}

func TestSilentRenewalClosesOnlyTheStoresIdleConnections(t *testing.T) {
	for name, c := range map[string]struct {
		owned, patient bool
		idle, wantIdle int
		wantBlame      bool
	}{
		"beside a patient renewal": {owned: true, patient: true, idle: 1},
		"the last connection":      {owned: true, idle: 1, wantIdle: 1},
		"the application's pool":   {patient: true, idle: 9, wantIdle: 9, wantBlame: true},
		"none is idle":             {patient: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			pool := &idlePool{&fake{t: t, sizes: map[string][]int{}}, c.owned, c.idle}
			s := New(pool, driver.Profile{})
			defer s.Close(context.Background())
			renew := renewerOf(s, "silent")
			if c.patient {
				go renew(lockerr.Patient(t.Context()))
			}
			err := lockerr.Request(time.Second).Do(t.Context(), renew)
			if !errors.Is(err, driver.ErrUnknown) || strings.Contains(err.Error(), "idle connections") != c.wantBlame {
				t.Errorf("%s: the renewal failed with %v", name, err)
			}
			if pool.idle != c.wantIdle {
				t.Errorf("%s: %d connections are idle, want %d", name, pool.idle, c.wantIdle)
			}
		})
	}
}
