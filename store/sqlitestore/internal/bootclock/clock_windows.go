package bootclock

import (
	"fmt"
	"strconv"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
)

var (
	kernel32              = windows.NewLazySystemDLL("kernel32.dll")
	unbiasedInterruptTime = kernel32.NewProc("QueryUnbiasedInterruptTime")
	performanceCounter    = kernel32.NewProc("QueryPerformanceCounter")
	performanceFrequency  = kernel32.NewProc("QueryPerformanceFrequency")
)

// A Clock reads the system's interrupt time. A shutdown with Fast Startup hibernates the
// kernel, so the clock and its boot ID both continue, as after a suspend.
type Clock struct {
	Boot string // the boot ID

	frequency int64 // of the performance counter, in hertz
}

// New returns the clock of the current boot. Its ID is the time that the wall clock showed at
// the boot. Setting that clock moves the kernel's boot time and its bias by the same amount.
func New() (Clock, error) {
	var info struct { // SYSTEM_TIMEOFDAY_INFORMATION
		bootTime     uint64
		_            [3]uint64
		bootTimeBias uint64
		_            uint64
	}
	err := windows.NtQuerySystemInformation(windows.SystemTimeOfDayInformation, unsafe.Pointer(&info), uint32(unsafe.Sizeof(info)), nil)
	if err != nil {
		return Clock{}, fmt.Errorf("cannot read the boot time: %w", err)
	}
	return Clock{Boot: strconv.FormatUint(info.bootTime-info.bootTimeBias, 10), frequency: query(performanceFrequency)}, nil
}

// Now returns the current time in nanoseconds. It advances in the same steps of up to 16 ms as
// Go's monotonic clock. Unlike that clock it stops during suspend, so a holder that wakes up
// after its deadline still has time to stop.
func (Clock) Now() int64 { return query(unbiasedInterruptTime) * 100 }

// Uptime is like Now, but includes suspended time and has no coarse steps.
func (c Clock) Uptime() int64 {
	const second = int64(time.Second)
	ticks := query(performanceCounter)
	return ticks/c.frequency*second + ticks%c.frequency*second/c.frequency
}

// query calls a function that stores one number, and that fails only for an invalid pointer.
func query(p *windows.LazyProc) (n int64) {
	_, _, _ = p.Call(uintptr(unsafe.Pointer(&n)))
	return n
}

// SleepThread sleeps for d. Go already uses the finest timer that Windows has.
func SleepThread(d time.Duration) { time.Sleep(d) }
