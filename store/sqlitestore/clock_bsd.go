//go:build darwin || freebsd

package sqlitestore

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

// clock is a monotonic clock shared by all processes on the machine.
type clock struct{ boot string }

func newClock() (clock, error) {
	boot, err := unix.Sysctl(bootID)
	if err == nil && boot == "" {
		err = errors.New("empty value")
	}
	if err != nil {
		return clock{}, fmt.Errorf("cannot read the boot ID: sysctl %s: %w", bootID, err)
	}
	return clock{boot: boot}, nil
}

// now returns the current time in nanoseconds.
func (c clock) now() int64 {
	var ts unix.Timespec
	if err := unix.ClockGettime(monotonic, &ts); err != nil {
		panic(err) // macOS and FreeBSD always have this clock
	}
	return ts.Nano()
}
