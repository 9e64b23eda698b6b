package storeutil

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// After a loss of data, a waiter stays out unless its latest Busy had Resting. A store whose
// waiters sleep until their turn therefore wakes them when a minimum hold starts to rest. It must
// wake them again when that ends, because the next holder needs their protection.

// restPerWaiter limits those wake-ups to a few per second and lock.
const restPerWaiter = 250 * time.Millisecond

// WorthWaking reports whether a minimum hold with the given time left is long enough to tell the
// waiter at that position about it.
func WorthWaking(position int, left time.Duration) bool {
	return left >= time.Duration(position)*restPerWaiter
}

// HideShortRest clears b.Resting if short minimum holds could otherwise wake r again and again.
func HideShortRest(r driver.Request, b *driver.Busy) {
	if r.After != nil && b.Position > 1 && !WorthWaking(b.Position, b.Left) {
		b.Resting = false
	}
}

// RestBegan reports whether b describes a minimum hold that has started to rest while r waited.
func RestBegan(r driver.Request, b *driver.Busy) bool {
	return b.Resting && r.After != nil && (!r.After.Resting || r.After.Owner != b.Owner)
}
