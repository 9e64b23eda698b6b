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
func (clock) now() int64 { return readClock(monotonic) }

// uptime is like now, but includes suspended time if the system has such a clock.
func (clock) uptime() int64 { return readClock(continuous) }
