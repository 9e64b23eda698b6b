//go:build linux || darwin || freebsd

package sqlitestore_test

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

func TestConformance(t *testing.T) {
	t.Parallel()
	drivertest.Run(t, drivertest.Harness{
		Place: func(tb testing.TB) func() driver.Store {
			tb.(*testing.T).Parallel() // each case has its own directory, and several mostly sleep
			dir := filepath.Join(tb.TempDir(), "locks")
			return func() driver.Store {
				s := newStore(tb, dir)
				s.KeepOffers()
				if !testutil.Soak {
					s.KeepTickets()
					s.AwaitCleanup()
				}
				return s
			}
		},
		Unit: 100 * time.Millisecond,
	})
}

// newStore returns a Store that the caller closes.
func newStore(tb testing.TB, dir string) *sqlitestore.Store {
	tb.Helper()
	s, err := sqlitestore.NewStore(options(dir))
	if err != nil {
		tb.Fatalf("NewStore: %v", err)
	}
	return s
}
