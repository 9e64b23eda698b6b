package claim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/epoch"
	"github.com/holdfast-go/holdfast/internal/record"
)

// A journal is one tick's access to the record of its job, which has the form of a run per period. A
// holdfast.Once cannot write it, because that measures a period and has none below a second.
type journal struct {
	records *record.Store
	name    string
	tick    tick
	decides bool // else AtLeast does, and the record is only for operators

	last    record.Record // as read
	own     record.Record // zero until it is written
	started time.Time     // when it was
}

// read returns an error if the tick is covered by another run, or the job is paused.
func (j *journal) read(ctx context.Context) (err error) {
	j.last, err = j.records.Get(ctx, j.name, 0)
	if err := j.judge(err); err != nil {
		return err
	}
	state, err := j.records.FindJob(ctx, j.name, 0)
	switch {
	case err != nil:
		return fmt.Errorf("look up %q: %w", j.name, err)
	case state != nil && state.Paused():
		return &holdfast.NotDueError{Name: j.name, Due: time.Now(), Pause: holdfast.Pause(state.Pauses[0])}
	}
	return nil // A client that may not read a pause ignores it.
}

// judge takes the error of the request that has read j.last.
func (j *journal) judge(err error) error {
	switch err := cmp.Or(err, j.last.Check(record.Once)); {
	case !j.decides && !errors.Is(err, holdfast.ErrUnavailable):
		return nil
	case err != nil:
		return fmt.Errorf("access the record of %q: %w", j.name, err)
	case j.tick.isCoveredBy(j.last):
		return &coveredError{j.last}
	}
	return nil
}

// A coveredError says which run makes a tick unnecessary. It matches [holdfast.ErrHeld].
type coveredError struct{ run record.Record }

func (e *coveredError) Error() string {
	return fmt.Sprintf("host %q started %q %v ago, after the previous tick of this machine", e.run.Host, e.run.Name, duration.Brief(e.run.SinceStart()))
}

func (e *coveredError) Unwrap() error { return &holdfast.HeldError{Name: e.run.Name} }

// begin records the run, unless one that has started since read covers the tick.
func (j *journal) begin(ctx context.Context, lease *holdfast.Lease) error {
	for j.last.Check(record.Once) == nil {
		r := j.last.Successor(j.tick.wall)
		r.Token, r.Started = epoch.Strip(lease.Token()), record.Stamp(j.tick.wall)
		r.Period = max(j.tick.gap().Round(time.Second), holdfast.MinPeriod)
		r.Host, _ = os.Hostname() // only displayed, so it may be empty
		r.PID = os.Getpid()
		res, err := j.records.Put(ctx, r, j.last.Version, r.RunTTL(), max(time.Until(lease.Deadline())/2, 0))
		if res.Written {
			j.own, j.started = r, time.Now()
			return nil
		}
		if err != nil && !j.decides {
			return nil
		}
		j.last = res.Stored
		if err := j.judge(err); err != nil {
			return err
		}
	}
	return nil
}

// end records the outcome while the lease lasts. A run without one counts as interrupted.
func (j *journal) end(lease *holdfast.Lease, outcome holdfast.Outcome, details string) {
	if j.own.Token == 0 {
		return
	}
	next := j.own
	next.Outcome, next.Text, next.Ran = string(outcome), details, time.Since(j.started)
	switch ended := lease.Check(); {
	case ended == nil:
		_ = j.records.ReplaceRun(lease.Context(), j.own, next, j.started, -1)
	case errors.Is(ended, holdfast.ErrNotHeld): // the job has unlocked it
		_ = j.records.ReplaceRun(context.Background(), j.own, next, j.started, 0)
	}
}
