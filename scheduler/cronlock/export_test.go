package cronlock

import (
	"time"

	"github.com/robfig/cron/v3"
)

// SetSkew makes the clock of a job from Func or Wrap run ahead by d.
func SetSkew(j cron.Job, d time.Duration) {
	j.(*claimingJob).guard.SetClock(func() time.Time { return time.Now().Add(d) })
}
