//go:build soak

package memstore_test

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// This also tests the suite's real-time mode, which network stores use.
func TestConformanceInRealTime(t *testing.T) {
	h := harness()
	h.Unit = 200 * time.Millisecond
	drivertest.Run(t, h)
}
