package postgresstore

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
)

func conform(t *testing.T, newPlace func(testing.TB) place, open func(place) store) {
	drivertest.Run(t, drivertest.Harness{
		Unit: 200 * time.Millisecond, Parallel: true,
		Place: func(tb testing.TB) func() driver.Store {
			p := newPlace(tb)
			return func() driver.Store { return open(p).Store }
		},
	})
}

func TestConformance(t *testing.T) { conform(t, shared, place.open) }

func TestBlocksAheadOfTheClock(t *testing.T) { backendtest.Blocks(t, shared(t).open()) }
