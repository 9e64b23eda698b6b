//go:build !linux && !darwin && !freebsd && !windows

package bootclock

import (
	"errors"
	"time"
)

// A Clock cannot be read on this system.
type Clock struct{ Boot string }

func New() (Clock, error)         { return Clock{}, errors.ErrUnsupported }
func (Clock) Now() int64          { return 0 }
func (Clock) Uptime() int64       { return 0 }
func SleepThread(d time.Duration) { time.Sleep(d) }
