//go:build darwin || freebsd

package bootclock

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

// A Clock reads the system's monotonic clock.
type Clock struct {
	Boot string // the boot ID
}

// New returns the clock of the current boot.
func New() (Clock, error) {
	boot, err := unix.Sysctl(bootID)
	if err == nil && boot == "" {
		err = errors.New("empty value")
	}
	if err != nil {
		return Clock{}, fmt.Errorf("cannot read the boot ID: sysctl %s: %w", bootID, err)
	}
	return Clock{Boot: boot}, nil
}

// Now returns the current time in nanoseconds.
func (Clock) Now() int64 { return readClock(monotonic) }

// Uptime is like Now, but includes suspended time if the system has such a clock.
func (Clock) Uptime() int64 { return readClock(continuous) }
