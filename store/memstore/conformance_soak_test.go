//go:build soak

package memstore_test

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// TestConformanceInRealTime is for the suite as much as for the store: stores
// behind a socket run it like this.
func TestConformanceInRealTime(t *testing.T) {
	h := harness()
	h.Unit = 200 * time.Millisecond
	drivertest.Run(t, h)
}
