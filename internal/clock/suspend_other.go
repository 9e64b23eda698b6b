//go:build !linux

package clock

import (
	"sync"
	"time"
)

// started holds the wall and monotonic readings that later ones are compared with.
var started = time.Now()

// skew tracks how the wall clock moves against the monotonic clock.
var skew struct {
	sync.Mutex
	last  time.Duration // the difference at the last step
	total time.Duration // the sum of all forward steps
}

// minStep is above the noise of reading two clocks. A shorter suspend does not matter.
const minStep = 10 * time.Millisecond

// systemSuspended returns how far the wall clock has run ahead of the monotonic clock.
// Setting the wall clock forward counts as a suspend, which safely ends leases early.
// Setting it back is ignored.
func systemSuspended(now time.Time) time.Duration {
	skew.Lock()
	defer skew.Unlock()
	reading := now.Round(0).Sub(started.Round(0)) - now.Sub(started)
	if step := reading - skew.last; step.Abs() >= minStep {
		skew.last = reading
		skew.total += max(step, 0)
	}
	return skew.total
}

// DescribeSuspend says what is known when Clock.Suspended has grown by d.
func DescribeSuspend(d time.Duration) string {
	return "the machine was suspended for " + d.String() + " or its clock was set forward"
}
