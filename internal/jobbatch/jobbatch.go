// Package jobbatch pauses, resumes or forgets the jobs that an operator has confirmed, for the
// command and the console.
package jobbatch

import (
	"context"
	"errors"
	"iter"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
)

// An Action is what is done to each job.
type Action string

// The actions.
const (
	Pause  Action = "pause"
	Resume Action = "resume"
	Forget Action = "forget"
)

// The reasons for which a confirmed job is left as it is.
var (
	ErrChanged = errors.New("it has changed since it was listed")
	ErrGone    = errors.New("it is no longer on record")
)

// Done returns the past participle of the action.
func (a Action) Done() string {
	if a == Forget {
		return "forgotten"
	}
	return string(a) + "d"
}

// Changes reports whether the action would change the job.
func (a Action) Changes(r admin.Record) bool {
	switch a {
	case Pause:
		return !r.State.Paused()
	case Resume:
		return r.State.Paused()
	}
	return true
}

// A Target is a job as the operator has seen it.
type Target struct {
	Name    string
	Token   int64 `json:",omitempty"` // of its last run
	Pause   int64 `json:",omitempty"` // the start of its pause, in Unix milliseconds
	Removed bool  `json:",omitempty"`
}

// NewTarget returns the Target for a job's record.
func NewTarget(r admin.Record) Target {
	t := Target{Name: r.Name, Token: r.LastRun.Token, Removed: r.Removed}
	if r.State.Paused() {
		t.Pause = timeline.PausedSince(r).UnixMilli()
	}
	return t
}

// Apply changes the targets in order, and yields the name and the outcome of each. It ends after the
// first that finds the store unreachable, because each of the others would wait as long.
//
// The changes are not parallel, since each also updates the one record of the job's group.
func (a Action) Apply(ctx context.Context, locks *holdfast.Client, targets []Target) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		for _, t := range targets {
			err := a.applyTo(ctx, locks, t)
			if !yield(t.Name, err) || errors.Is(err, holdfast.ErrUnavailable) || ctx.Err() != nil {
				return
			}
		}
	}
}

// applyTo succeeds if the job already is as the action would leave it, so a batch can be repeated.
func (a Action) applyTo(ctx context.Context, locks *holdfast.Client, seen Target) error {
	r, err := admin.Of(locks).Record(ctx, seen.Name)
	if err != nil && !errors.Is(err, holdfast.ErrNotHeld) {
		return err
	}
	isJob := r.Kind == "once"
	switch now := NewTarget(r); {
	case !isJob && a == Forget:
		return nil
	case !isJob:
		return ErrGone
	case !a.Changes(r):
		return nil
	case a == Resume && now.Pause != seen.Pause, a == Forget && now != seen:
		return ErrChanged
	}
	return a.Do(ctx, locks, r)
}

// Do changes one job, whose record has just been read.
func (a Action) Do(ctx context.Context, locks *holdfast.Client, r admin.Record) error {
	switch a {
	case Pause:
		return admin.Of(locks).Job(r.Name).Pause(ctx)
	case Resume:
		return admin.Of(locks).Job(r.Name).Resume(ctx, timeline.ResumeTick(r, time.UTC, time.Now()))
	}
	return locks.Once(r.Name, holdfast.MinPeriod, nil).Reset(ctx)
}
