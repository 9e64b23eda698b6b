package bootclock

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// A Clock reads CLOCK_MONOTONIC minus the offset of the process's time namespace.
type Clock struct {
	Boot string // the boot ID

	offset       int64
	uptimeOffset int64 // of CLOCK_BOOTTIME
}

// New returns the clock of the current boot.
func New() (Clock, error) {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return Clock{}, fmt.Errorf("cannot read the boot ID: %w; mount /proc", err)
	}
	offsets, err := namespaceOffsets()
	if err != nil {
		return Clock{}, err
	}
	c := Clock{Boot: strings.TrimSpace(string(boot))}
	if c.offset, err = parseOffset(offsets, "monotonic"); err == nil {
		c.uptimeOffset, err = parseOffset(offsets, "boottime")
	}
	return c, err
}

// Now returns the current time in nanoseconds.
func (c Clock) Now() int64 { return readClock(unix.CLOCK_MONOTONIC) - c.offset }

// Uptime is like Now, but includes the time for which the machine was suspended.
func (c Clock) Uptime() int64 { return readClock(unix.CLOCK_BOOTTIME) - c.uptimeOffset }

// namespaceOffsets returns the clock offsets of this process's time namespace, or "" if
// the kernel has no time namespaces. timens_offsets describes the namespace of child
// processes, which differs from the process's own only after unshare(2) without a fork.
func namespaceOffsets() (string, error) {
	b, err := os.ReadFile("/proc/self/timens_offsets")
	if errors.Is(err, os.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", fmt.Errorf("cannot read the time namespace offset: %w", err)
	}
	own, _ := os.Readlink("/proc/self/ns/time")
	children, _ := os.Readlink("/proc/self/ns/time_for_children")
	if own != children {
		return "", errors.New("this process and its children are in different time namespaces; start it with unshare --fork")
	}
	return string(b), nil
}

// parseOffset finds a clock's offset in lines of a name, seconds and nanoseconds, such as
// "monotonic 100 0".
func parseOffset(s, clockName string) (int64, error) {
	for line := range strings.Lines(s) {
		var name string
		var sec, nsec int64
		if _, err := fmt.Sscan(line, &name, &sec, &nsec); err != nil {
			return 0, fmt.Errorf("invalid time namespace offset %q: %w", line, err)
		}
		if name == clockName {
			return sec*int64(time.Second) + nsec, nil
		}
	}
	return 0, nil
}
