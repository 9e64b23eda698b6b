package gocronlock

import "time"

// SetSkew makes the clock of l run ahead by d.
func SetSkew(l *Locker, d time.Duration) {
	l.guard.SetClock(func() time.Time { return time.Now().Add(d) })
}
