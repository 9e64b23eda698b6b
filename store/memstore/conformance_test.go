package memstore_test

import (
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// harness returns a Harness whose servers can be restarted.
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

// queueing is a store whose waiters all take tickets.
type queueing struct{ *drivertest.Faulty }

func (s queueing) Profile() driver.Profile {
	p := s.Faulty.Profile()
	p.Queue = true
	return p
}

func TestConformanceWithQueue(t *testing.T) {
	place := func(testing.TB) func() driver.Store {
		server := memstore.NewServer()
		return func() driver.Store { return queueing{drivertest.NewFaulty(server.Store())} }
	}
	drivertest.Run(t, drivertest.Harness{Virtual: true, Place: place})
}

func TestConformance(t *testing.T) {
	h := harness()
	h.Virtual = true
	drivertest.Run(t, h)
}
