// Package adoption tells package fence that a lease was adopted, without an exported method.
//
// An adopter has the token of the holder before it. Until its own first write, it must therefore
// take a write with that token for another holder's.
package adoption

import "sync/atomic"

// A Mark is embedded in a lease. It has no exported method, because the lease would inherit that.
type Mark struct{ pending atomic.Bool }

func (m *Mark) mark() *Mark { return m }

// Set marks a lease as adopted.
func Set(m *Mark) { m.pending.Store(true) }

type marked interface{ mark() *Mark }

// Pending reports whether a lease was adopted and has not written yet.
func Pending(lease any) bool {
	l, ok := lease.(marked)
	return ok && l.mark().pending.Load()
}

// Clear notes that a lease has passed a writer's fence.
func Clear(lease any) {
	if l, ok := lease.(marked); ok {
		l.mark().pending.Store(false)
	}
}
