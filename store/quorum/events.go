package quorum

import (
	"fmt"

	"github.com/holdfast-go/holdfast/driver"
)

// handleEvent forwards a node's event to the engine. Subscription events always pass.
// The end of a hold passes only once a majority has reported it, because a hold
// survives its loss on one node.
func (s *Store) handleEvent(n *node, e driver.Event) {
	if e.Kind == driver.SubscriptionUp || e.Kind == driver.SubscriptionDown {
		if e.Err != nil {
			e.Err = fmt.Errorf("%s: %w", n.name, e.Err)
		}
		s.notify(e)
		return
	}
	if d := s.holds.find(e.Name, e.Owner); d != nil && d.recordEnded(n) {
		s.notify(e)
	}
}

// recordEnded records that the hold has ended on n, and reports whether n completes a
// majority.
func (d *dispatcher) recordEnded(n *node) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.gone == nil {
		d.gone = map[*node]bool{}
	}
	if d.gone[n] {
		return false
	}
	d.gone[n] = true
	return len(d.gone) == d.attempt.Majority()
}
