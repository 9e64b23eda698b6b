package holdfast

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/internal/record"
)

// checkPause returns a *NotDueError if a pause covers the caller's tick or period. The last run is that of r.
func (s *starter) checkPause(ctx context.Context, r record.Record, patience time.Duration) error {
	if s.byDaemon {
		return nil
	}
	stored, err := s.lock.client.Job(s.Name()).lookUp(ctx, patience)
	if stored == nil {
		return err
	}
	state := new(newJobState(stored, time.Now()))
	s.state = state
	skip := &NotDueError{Name: s.Name(), Due: time.Now()}
	skips := state.Paused()
	if s.tick != nil {
		skips = state.Skips(s.tick.Time)
		skip.Tick, skip.Due = s.tick.Time, s.tick.Next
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
