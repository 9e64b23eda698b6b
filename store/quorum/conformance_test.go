package quorum_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/store/quorum"
)

// onMemory returns a Harness.Place function for a quorum of n memory servers.
func onMemory(n int) func(testing.TB) func() driver.Store {
	return func(tb testing.TB) func() driver.Store {
		servers := make([]*memstore.Server, n)
		for i := range servers {
			servers[i] = memstore.NewServer()
		}
		return func() driver.Store {
			stores := make([]driver.Store, n)
			for i, s := range servers {
				stores[i] = s.Store()
			}
			s, err := quorum.NewStore(stores, &quorum.Options{MaxTTL: time.Hour})
			if err != nil {
				tb.Fatalf("NewStore: %v", err)
			}
			return s
		}
	}
}

func TestConformance(t *testing.T) {
	for _, n := range []int{3, 5} {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			drivertest.Run(t, drivertest.Harness{Place: onMemory(n), Virtual: true, Slack: 50 * time.Millisecond})
		})
	}
}
