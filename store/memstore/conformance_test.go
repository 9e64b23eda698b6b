package memstore_test

import (
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// harness is of places in memory that can restart.
func harness() drivertest.Harness {
	var server *memstore.Server
	return drivertest.Harness{
		Place: func(testing.TB) func() driver.Store {
			server = memstore.NewServer()
			return server.Store
		},
		Restart: func(forget bool) {
			if forget {
				server.Forget()
			} else {
				server.Restart()
			}
		},
	}
}

func TestConformance(t *testing.T) {
	h := harness()
	h.Virtual = true
	drivertest.Run(t, h)
}
