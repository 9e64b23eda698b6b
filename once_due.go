package holdfast

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/record"
)

// compare returns -1, 0 or 1 if the run in r belongs to an earlier tick or period, to the
// caller's or to a later one.
func (o *Once) compare(r record.Record) int {
	switch {
	case r.Token == 0:
		return -1
	case o.tick != nil:
		return o.tick.compare(r, o.now())
	case o.untilNext(r) > 0:
		return 0
	}
	return -1
}

// untilNext returns the time until the caller's next tick, or until the period of r ends.
func (o *Once) untilNext(r record.Record) time.Duration {
	if o.tick != nil {
		return o.tick.Next.Sub(o.now())
	}
	return minInterval(o.period) - r.SinceFirstAttempt()
}

// minInterval returns the shortest time between the starts of two periods.
func minInterval(period time.Duration) time.Duration { return period - record.Tolerance(period) }

// reportsExhaustion is false where a released API skips after a failure.
func (o *Once) reportsExhaustion() bool { return o.tick != nil || o.attempts > 0 }

// checkDue returns an error unless a run may follow the one in r. If standBy is true, that
// depends on how the run in r ends.
func (o *Once) checkDue(r record.Record) (standBy bool, err error) {
	if err := r.Check(record.Once); err != nil {
		return false, err
	}
	switch order := o.compare(r); {
	case order < 0 && o.tick != nil:
		return false, o.tick.checkZone(r)
	case order < 0:
		return false, nil
	case order > 0:
		if err := checkRecordedTick(r, o.now()); err != nil {
			return false, err
		}
		return false, o.notDue(r)
	case r.Outcome == "" && o.attempts > 1:
		return true, nil
	case r.Outcome == "" && r.Starting: // A skip would lose the tick if that run is undone.
		return false, nil
	case r.Outcome == "" || r.Outcome == record.Succeeded:
		return false, o.duplicate(r)
	case r.Retries+1 < o.attempts:
		return false, nil
	case o.reportsExhaustion():
		return false, &ExhaustedError{Name: r.Name, Last: newRunInfo(r)}
	}
	return false, o.duplicate(r)
}

// duplicate returns the result of a call whose own tick or period has the run in r.
func (o *Once) duplicate(r record.Record) error {
	if err := o.checkSameJob(r); err != nil && !o.byDaemon {
		return err
	}
	return o.notDue(r)
}

func (o *Once) notDue(r record.Record) *NotDueError {
	skip := &NotDueError{Name: r.Name, Last: newRunInfo(r), Due: time.Now().Add(o.untilNext(r))}
	if o.tick != nil {
		skip.Tick, skip.Due = o.tick.Time, o.tick.Next
		skip.Overtaken = o.compare(r) > 0 && !slices.ContainsFunc(r.Earlier, func(e record.EarlierRun) bool {
			return e.Tick.Equal(o.tick.Time) && e.Outcome == record.Succeeded
		})
	}
	return skip
}

// A NotDueError reports that a [Once] skipped a run. It matches [ErrNotDue].
type NotDueError struct {
	Name string
	Last RunInfo   // for a run per period, its outcome is RunInProgress also if it was interrupted
	Due  time.Time // when the next run may start
	Tick time.Time // the tick that was skipped; zero for a run per period

	// Overtaken means that a later tick has started, and that no success of Tick is on record.
	Overtaken bool

	// Pause is zero unless it is the reason for the skip. Due then assumes that it ends at once.
	Pause Pause
}

// Error says which run or pause is the reason for the skip.
func (e *NotDueError) Error() string {
	switch p := e.Pause; {
	case !p.Until.IsZero():
		return fmt.Sprintf("tick %s of %q came before the end of its pause at %s", formatTick(e.Tick), e.Name, p.Until.Format(time.RFC3339))
	case !p.Since.IsZero():
		return fmt.Sprintf("%q was paused at %s from host %q, until holdfast jobs --resume", e.Name, p.Since.Format(time.RFC3339), p.Host)
	case e.Tick.IsZero():
		return fmt.Sprintf("%q is not due for another %v; its last run started %v ago",
			e.Name, duration.Brief(time.Until(e.Due)), duration.Brief(time.Since(e.Last.Started)))
	case e.Overtaken:
		return fmt.Sprintf("tick %s of %q was overtaken by a later one on host %q", formatTick(e.Tick), e.Name, e.Last.Host)
	case e.Last.Tick.After(e.Tick):
		return fmt.Sprintf("tick %s of %q has already run", formatTick(e.Tick), e.Name)
	case e.Last.Outcome == RunInProgress:
		return fmt.Sprintf("tick %s of %q is running on host %q", formatTick(e.Tick), e.Name, e.Last.Host)
	}
	return fmt.Sprintf("tick %s of %q has already run on host %q", formatTick(e.Tick), e.Name, e.Last.Host)
}

// Unwrap returns ErrNotDue.
func (e *NotDueError) Unwrap() error { return ErrNotDue }

// An ExhaustedError reports that all attempts of a tick or period have failed or were
// interrupted. It matches [ErrExhausted].
type ExhaustedError struct {
	Name string
	Last RunInfo // the last attempt
}

// Error says how the last attempt ended.
func (e *ExhaustedError) Error() string {
	what, ended := "this period", "failed"
	if !e.Last.Tick.IsZero() {
		what = "tick " + formatTick(e.Last.Tick)
	}
	if e.Last.Outcome == RunInterrupted {
		ended = "was interrupted"
	}
	text := fmt.Sprintf("%q has no attempt left for %s: attempt %d %s on host %q", e.Name, what, e.Last.Attempt, ended, e.Last.Host)
	if e.Last.Details != "" {
		text += fmt.Sprintf(" with %q", record.Cut(e.Last.Details, 200))
	}
	return text
}

// Unwrap returns ErrExhausted.
func (e *ExhaustedError) Unwrap() error { return ErrExhausted }
