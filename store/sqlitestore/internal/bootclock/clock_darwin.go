package bootclock

const (
	bootID     = "kern.bootsessionuuid"
	monotonic  = 8 // CLOCK_UPTIME_RAW stops during suspend, like Go's monotonic clock
	continuous = 4 // CLOCK_MONOTONIC_RAW does not
)
