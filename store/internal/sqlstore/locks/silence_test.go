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
