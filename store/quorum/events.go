package quorum

import (
	"fmt"
	"slices"

	"github.com/holdfast-go/holdfast/driver"
)

// handleEvent forwards a node's event to the engine. Only the end of a hold is held back.
// It passes once a majority has reported it, because a hold survives its loss on one node.
func (s *Store) handleEvent(n *node, e driver.Event) {
	if e.Kind != driver.Lost && e.Kind != driver.Revoked {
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
	if slices.Contains(d.gone, n) {
		return false
	}
	d.gone = append(d.gone, n)
	return len(d.gone) == d.s.majority()
}
