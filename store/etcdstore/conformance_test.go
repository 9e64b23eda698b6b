package etcdstore

import (
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
)

func TestConformance(t *testing.T) {
	t.Parallel()
	runConformance(t, etcdtest.Shared(t).URL)
}

func runConformance(t *testing.T, newURL func(testing.TB) string) {
	drivertest.Run(t, drivertest.Harness{
		Parallel: true, LazyExpiry: true,
		Place: func(tb testing.TB) func() driver.Store {
			url := newURL(tb)
			return func() driver.Store {
				s := openStore(tb, url)
				if !testutil.Soak { // A stall must not cost a ticket its place.
					s.tickets.maxTTL = longTicketTTL
				}
				return s
			}
		},
	})
}
