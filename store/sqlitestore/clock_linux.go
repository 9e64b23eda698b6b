package sqlitestore

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// clock is a monotonic clock shared by all processes on the machine: CLOCK_MONOTONIC
// minus the offset of the process's time namespace.
type clock struct {
	boot   string
	offset int64
}

func newClock() (clock, error) {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return clock{}, fmt.Errorf("cannot read the boot ID: %w; mount /proc", err)
	}
	offset, err := namespaceOffset()
	return clock{boot: strings.TrimSpace(string(boot)), offset: offset}, err
}

// now returns the current time in nanoseconds.
func (c clock) now() int64 {
	var ts unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &ts); err != nil {
		panic(err) // Linux always has this clock
	}
	return ts.Nano() - c.offset
}

// namespaceOffset returns the monotonic clock offset of this process's time namespace,
// or 0 if the kernel has no time namespaces. timens_offsets describes the namespace of
// child processes, which differs from the process's own only after unshare(2) without
// a fork.
func namespaceOffset() (int64, error) {
	b, err := os.ReadFile("/proc/self/timens_offsets")
	if errors.Is(err, os.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("cannot read the time namespace offset: %w", err)
	}
	own, _ := os.Readlink("/proc/self/ns/time")
	children, _ := os.Readlink("/proc/self/ns/time_for_children")
	if own != children {
		return 0, errors.New("this process and its children are in different time namespaces; start it with unshare --fork")
	}
	return parseOffset(string(b))
}

// parseOffset parses lines of a clock name, seconds and nanoseconds, such as
// "monotonic 100 0".
func parseOffset(s string) (int64, error) {
	for line := range strings.Lines(s) {
		var name string
		var sec, nsec int64
		if _, err := fmt.Sscan(line, &name, &sec, &nsec); err != nil {
			return 0, fmt.Errorf("invalid time namespace offset %q: %w", line, err)
		}
		if name == "monotonic" {
			return sec*int64(time.Second) + nsec, nil
		}
	}
	return 0, nil
}
