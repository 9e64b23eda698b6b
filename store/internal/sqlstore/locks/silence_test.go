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

func TestRenewalPassesStatementsOnlyAfterASilence(t *testing.T) {
	for _, owned := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			f := fakebackend.New(t)
			f.Borrowed = !owned
			s := New(f, driver.Profile{})
			defer s.Close(context.Background())
			for range sqlstore.MaxCalls {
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
