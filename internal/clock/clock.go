// Package clock provides a monotonic clock that keeps running while the machine is
// suspended. Go's monotonic clock stops during a suspend, but a lock on another
// machine still expires.
package clock

import "time"

// Clock is time.Now plus the time spent suspended. Its readings may be compared only
// with each other. The zero Clock ignores suspends and equals time.Now.
type Clock struct {
	source func(now time.Time) time.Duration
}

// SuspendSource returns the total time that the machine has spent suspended. Tests
// replace it.
var SuspendSource = systemSuspended

// SuspendAware returns a Clock that counts suspended time.
func SuspendAware() Clock { return Clock{SuspendSource} }

// CountsSuspend reports whether c counts suspended time.
func (c Clock) CountsSuspend() bool { return c.source != nil }

// Now returns the current time on c.
func (c Clock) Now() time.Time {
	now := time.Now()
	return FromSystem(now, c.suspendedAt(now))
}

// Suspended returns the total suspended time that c has counted.
func (c Clock) Suspended() time.Duration { return c.suspendedAt(time.Now()) }

func (c Clock) suspendedAt(now time.Time) time.Duration {
	if c.source == nil {
		return 0
	}
	return c.source(now)
}

// FromSystem converts t, a result of time.Now, to a Clock's time. The caller must have
// read suspended no later than t. An older reading makes the result earlier, which is
// safe because it ends a lease sooner.
func FromSystem(t time.Time, suspended time.Duration) time.Time {
	return t.Add(suspended)
}

// ToSystem converts a time on c to one that can be compared with time.Now.
func (c Clock) ToSystem(t time.Time) time.Time {
	return t.Add(-c.Suspended())
}

// CertainlyBefore reports whether the system time a is before b, even if the machine was suspended
// in between. It also asks the wall clock, so a step of that clock can make it return false.
func CertainlyBefore(a, b time.Time) bool {
	return a.Before(b) && a.Round(0).Before(b.Round(0))
}

// Earlier returns the earlier of two times.
func Earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

// Later returns the later of two times.
func Later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
