//go:build linux || darwin || freebsd

package bootclock

import (
	"time"

	"golang.org/x/sys/unix"
)

// readClock returns a clock's time in nanoseconds.
func readClock(id int32) int64 {
	var ts unix.Timespec
	if err := unix.ClockGettime(id, &ts); err != nil {
		panic(err) // the callers use only clocks that the system always has
	}
	return ts.Nano()
}

// SleepThread blocks the calling thread for d, or until a signal arrives. Unlike time.Sleep,
// it can sleep for less than a millisecond in an idle program.
func SleepThread(d time.Duration) {
	timeout := unix.NsecToTimeval(int64(d))
	_, _ = unix.Select(0, nil, nil, nil, &timeout)
}
