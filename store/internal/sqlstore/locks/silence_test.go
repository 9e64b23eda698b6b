package locks

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/fakebackend"
)

func renewerOf(s *Store, name string) func(context.Context) error {
	return func(ctx context.Context) (err error) {
		s.Renew(ctx, []driver.Hold{{Name: name, TTL: time.Minute}}, func(_ int, _ driver.Validity, e error) { err = e })
		return err
	}
}

func TestRenewalPassesSilentStatementsOnTheStoresOwnPool(t *testing.T) {
	for _, owned := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			f := fakebackend.New(t)
			f.Borrowed = !owned
			s := New(f, driver.Profile{})
			defer s.Close(context.Background())
			for range sqlstore.MaxCalls {
				go renewerOf(s, "silent")(lockerr.Patient(t.Context()))
			}
			time.Sleep(time.Second)
			if err := lockerr.Request(time.Second).Do(t.Context(), renewerOf(s, "a")); (err == nil) != owned {
				t.Errorf("own pool %t: the renewal returned %v", owned, err)
			}
		})
	}
}

// slowRenewals takes five seconds for each renewal.
type slowRenewals struct{ *fakebackend.Backend }

func (b slowRenewals) Renew(ctx context.Context, ops []*sqlstore.Op) error {
	time.Sleep(5 * time.Second)
	return b.Backend.Renew(ctx, ops)
}

// They would get the holder's connection as the renewal ends, and lose it in their timeout.
func TestNoCountOrSweepFollowsASlowRenewal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fakebackend.New(t)
		s := New(slowRenewals{f}, driver.Profile{})
		defer s.Close(context.Background())
		hold(t, s)
		time.Sleep(12 * time.Second)
		fakebackend.Start(t, time.Minute, nil, func(ctx context.Context) error { return renewerOf(s, "own")(lockerr.Patient(ctx)) })
		time.Sleep(4 * time.Second)
		s.scarcity.HasRoom()
		f.Want("count", 5*time.Second)
		f.Want("sweep", 0)
	})
}
