package clock

import (
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"
)

const (
	clockMonotonic = 1
	clockBoottime  = 7

	// minSuspend is above the noise of reading two clocks one after the other.
	// Smaller changes are ignored so that lease deadlines stay stable.
	minSuspend = time.Millisecond
)

// A reading is the suspended time at one moment.
type reading struct {
	at        time.Time
	suspended time.Duration
}

var (
	cache   atomic.Pointer[reading] // nil before the first reading
	cacheMu sync.Mutex              // keeps an older reading from replacing a newer one
)

// systemSuspended returns the difference between the boot clock and the monotonic
// clock. Every lease check calls it and the system calls take microseconds, so the
// result is cached while the wall clock, which is cheap to read, shows no suspend.
func systemSuspended(now time.Time) time.Duration {
	if r := cache.Load(); r != nil && !cacheStale(now.Sub(r.at), now.Round(0).Sub(r.at.Round(0))) {
		return r.suspended
	}
	cacheMu.Lock()
	defer cacheMu.Unlock()
	r := &reading{at: now}
	if last := cache.Load(); last != nil {
		r.suspended = last.suspended
	}
	if d := readSuspended(); (d - r.suspended).Abs() >= minSuspend {
		r.suspended = d
	}
	cache.Store(r)
	return r.suspended
}

// cacheStale reports whether to read the kernel's clocks again, given the age of the
// cache on the monotonic clock and on the wall clock.
func cacheStale(mono, wall time.Duration) bool {
	return mono >= time.Second || (wall-mono).Abs() >= minSuspend
}

// readSuspended reads the kernel's clocks. It repeats a reading during which the
// thread was preempted.
func readSuspended() time.Duration {
	const maxWindow = 200 * time.Microsecond
	var best, window time.Duration
	for try := range 10 {
		before := readClock(clockMonotonic)
		boot := readClock(clockBoottime)
		took := readClock(clockMonotonic) - before
		if try == 0 || took < window {
			best, window = boot-before, took
		}
		if window < maxWindow {
			break
		}
	}
	return best
}

func readClock(id uintptr) time.Duration {
	var ts syscall.Timespec
	_, _, errno := syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, id, uintptr(unsafe.Pointer(&ts)), 0)
	if errno != 0 {
		return 0
	}
	return time.Duration(ts.Nano())
}

// DescribeSuspend says what is known when Clock.Suspended has grown by d.
func DescribeSuspend(d time.Duration) string { return "the machine was suspended for " + d.String() }
