package holdfast

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/internal/record"
)

// checkPause returns a *NotDueError if a pause covers the caller's tick or period. The last run is that of r.
func (o *Once) checkPause(ctx context.Context, r record.Record, patience time.Duration) error {
	stored, err := o.lock.client.Job(o.Name()).lookUp(ctx, patience)
	if stored == nil {
		return err
	}
	state := newJobState(stored, time.Now())
	skip := &NotDueError{Name: o.Name(), Due: time.Now()}
	skips := state.Paused()
	if o.tick != nil {
		skips = state.Skips(o.tick.Time)
		skip.Tick, skip.Due = o.tick.Time, o.tick.Next
	}
	if !skips {
		return nil
	}
	skip.Pause = state.Pauses[0]
	if r.Token != 0 {
		skip.Last = newRunInfo(r)
	}
	return skip
}
