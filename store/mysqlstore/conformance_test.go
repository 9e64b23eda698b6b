package mysqlstore

import (
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

func TestConformance(t *testing.T) {
	t.Parallel()
	conform(t, mysqltest.Shared(t), open)
}

func conform(t *testing.T, s *mysqltest.Server, open func(testing.TB, string) *fixture) {
	drivertest.Run(t, drivertest.Harness{
		Parallel: true,
		Place: func(tb testing.TB) func() driver.Store {
			url := s.URL(tb)
			open(tb, url).init().Close(tb.Context()) // On a busy machine, DDL can outlast a case's TTL.
			return func() driver.Store { return open(tb, url).Store }
		},
	})
}

func TestBlocksAheadOfTheClock(t *testing.T) { backendtest.Blocks(t, open(t, newURL(t))) }
