package holdfast

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/internal/record"
)

// checkPause returns a *NotDueError if a pause covers the caller's tick or period. The last run is that of r.
func (o *Once) checkPause(ctx context.Context, r record.Record, patience time.Duration) error {
	stored, err := o.lock.client.records.FindJob(ctx, o.Name(), patience)
	if stored == nil {
		return err
	}
	pauses := stored.PausesAt(time.Now())
	skip := &NotDueError{Name: o.Name(), Due: time.Now()}
	skips := pauses.Paused()
	if o.tick != nil {
		skips = pauses.Skips(o.tick.Time)
		skip.Tick, skip.Due = o.tick.Time, o.tick.Next
	}
	if !skips {
		return nil
	}
	skip.Pause = Pause(pauses[0])
	if r.Token != 0 {
		skip.Last = newRunInfo(r)
	}
	return skip
}

// A Pause is a time in which a job's ticks are skipped.
type Pause struct {
	Since time.Time
	Until time.Time // zero while it lasts
	Host  string    // that began it
}
