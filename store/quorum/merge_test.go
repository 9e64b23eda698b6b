package quorum

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// The holder may reach a node that the inspector does not, and the other way round.
func TestNodeThatMissedRenewalsDoesNotHideThem(t *testing.T) {
	votes := []nodeHolding{{0, driver.Holding{Left: time.Second}}, {1, driver.Holding{Left: time.Minute}}}
	if h := mergeHoldings(votes, 2); h.Left != time.Second || h.MostLeft != time.Minute {
		t.Errorf("Left is %v and MostLeft %v, want 1s and 1m0s", h.Left, h.MostLeft)
	}
}
