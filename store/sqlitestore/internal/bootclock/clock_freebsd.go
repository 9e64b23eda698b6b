package bootclock

import "golang.org/x/sys/unix"

const (
	bootID     = "kern.boot_id"
	monotonic  = unix.CLOCK_MONOTONIC
	continuous = unix.CLOCK_MONOTONIC
)
