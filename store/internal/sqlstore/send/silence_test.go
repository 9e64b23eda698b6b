package send

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/fakebackend"
)

// idlePool is a backend with idle connections.
type idlePool struct {
	*fakebackend.Backend
	idle int
}

func (p *idlePool) IdleConns() int { return p.idle }

func (p *idlePool) CloseIdle(keep int) { p.idle = min(p.idle, keep) }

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
			pool := &idlePool{fakebackend.New(t), c.idle}
			pool.Borrowed = !c.owned
			s := newSender(t, pool)
			renew := func(ctx context.Context) (err error) {
				s.Send(ctx, s.Renewal(pool.Renew), []*Call{{Name: "silent"}}, false, func(_ *Call, e error) { err = e })
				return err
			}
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
