package locker

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

// A startFunc is Start or TryStart of a [holdfast.Once].
type startFunc func(context.Context) (*holdfast.Run, error)

// startOrResume calls start. The retry after a busy store is a new call, which knows nothing of
// an earlier stand-by. It would stand by for the next period too, or skip with exit code 0 once
// the next tick has started. So the first call fixes the end of the stand-by for all.
func (l *Locker) startOrResume(ctx context.Context, start startFunc) (*holdfast.Run, error) {
	if l.Flags.Attempts <= 1 || l.NoWait {
		return start(ctx)
	}
	if l.standByEnd.IsZero() {
		l.standByEnd = l.nextDue(ctx)
		return start(ctx)
	}
	if time.Now().Before(l.standByEnd) {
		run, err := start(ctx)
		if skip, ok := errors.AsType[*holdfast.NotDueError](err); !ok || !skip.Overtaken {
			return run, err
		}
	}
	return nil, lockerr.Matching(&holdfast.HeldError{Name: l.Name, StandByEnded: true}, context.DeadlineExceeded)
}

// nextDue returns the next tick, or the end of the current period.
func (l *Locker) nextDue(ctx context.Context) time.Time {
	if l.Flags.Schedule != nil {
		return l.Flags.Tick.Next
	}
	if last := l.lastRun(ctx); l.sharesTurn(last) {
		return l.periodEnd(last)
	}
	return time.Now().Add(shortestGap(l.Flags.Every))
}

// standsBy reports whether the lock's holder is an attempt of this run's own tick or period.
func (l *Locker) standsBy(ctx context.Context) bool {
	if l.Flags.Attempts <= 1 {
		return false
	}
	last := l.lastRun(ctx)
	return last.Outcome == holdfast.RunInProgress && l.sharesTurn(last)
}

// sharesTurn reports whether last belongs to this run's tick or period.
func (l *Locker) sharesTurn(last holdfast.RunInfo) bool {
	switch tick := l.Flags.Tick; {
	case last.Token == 0:
		return false
	case l.Flags.Schedule == nil:
		return time.Now().Before(l.periodEnd(last))
	case last.Tick.IsZero():
		return last.Started.After(tick.Time.Add(-record.Tolerance(tick.Time.Sub(tick.Previous))))
	default:
		return last.Tick.Equal(tick.Time)
	}
}

// periodEnd returns when a run with this --every is due after last, which may have another.
func (l *Locker) periodEnd(last holdfast.RunInfo) time.Time {
	firstAttempt := last.Started
	if last.Tick.IsZero() {
		firstAttempt = last.Due.Add(-shortestGap(last.Period))
	}
	return firstAttempt.Add(shortestGap(l.Flags.Every))
}

func shortestGap(period time.Duration) time.Duration { return period - record.Tolerance(period) }

// lastRun returns the zero RunInfo after an error, which the start of the run reports.
func (l *Locker) lastRun(ctx context.Context) holdfast.RunInfo {
	ctx, cancel := context.WithTimeout(ctx, connect.CloseTimeout)
	defer cancel()
	r, _ := l.Store.Client.Record(ctx, l.Name)
	return r.LastRun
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
