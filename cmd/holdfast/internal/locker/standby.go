package locker

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// A startFunc is Start or TryStart of a [holdfast.Once].
type startFunc func(context.Context) (*holdfast.Run, error)

// observeStandBy remembers when the run's first stand-by ends.
func (l *Locker) observeStandBy(e holdfast.Event) {
	if e.Kind == holdfast.StandingBy {
		l.standByEnd.CompareAndSwap(nil, &e.Until)
	}
}

// standsBy reports whether the run has found an attempt of its own tick or period running.
func (l *Locker) standsBy() bool { return l.standByEnd.Load() != nil }

// startOrResume calls start. The retry after a busy store is a new call, which knows nothing of
// an earlier stand-by. It would stand by for the next period too, or skip with exit code 0 once
// the next tick has started.
func (l *Locker) startOrResume(ctx context.Context, start startFunc) (*holdfast.Run, error) {
	end := l.standByEnd.Load()
	if end == nil || l.NoWait {
		return start(ctx)
	}
	if time.Now().Before(*end) {
		run, err := start(ctx)
		skip, ok := errors.AsType[*holdfast.NotDueError](err)
		if forLaterRun := ok && (skip.Overtaken || skip.Tick.IsZero() && !skip.Last.Started.Before(*end)); !forLaterRun {
			return run, err
		}
	}
	return nil, lockerr.Matching(&holdfast.HeldError{Name: l.Name, StandByEnded: true}, context.DeadlineExceeded)
}

// describeStandByEnd says what ended a stand-by.
func (l *Locker) describeStandByEnd(held *holdfast.HeldError) string {
	switch {
	case !held.StandByEnded:
		return "--wait expired"
	case l.Flags.Schedule != nil:
		return "the next tick came"
	}
	return "the period ended"
}
