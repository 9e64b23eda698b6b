//go:build soak

package memstore_test

import (
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// This also tests the suite's real-time mode, which network stores use.
func TestConformanceInRealTime(t *testing.T) {
	h := harness()
	h.Unit, h.Parallel = 200*time.Millisecond, true
	var mu sync.Mutex // The harness remembers its last server.
	place := h.Place
	h.Place = func(tb testing.TB) func() driver.Store {
		mu.Lock()
		defer mu.Unlock()
		return place(tb)
	}
	drivertest.Run(t, h)
}
