package holdfast

import (
	"errors"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/record"
)

// JobState is what a [Job] has recorded. Its times are on the clocks of the machines that wrote them.
type JobState struct {
	Schedule   string    // as last registered; "" if the job has not been
	Registered time.Time // when that was
	Due        time.Time // the first tick after the job got that schedule, or was last resumed
	Pauses     []Pause   // up to ten, the latest first

	// These say where "holdfast cron" has found the job. They are zero if that is unknown.
	Group string
	File  string
	Line  int

	// Runs has the manual and overlapping runs and the failures to start, the latest first. Only
	// the last 20 are kept, and those in progress.
	Runs []RunInfo

	// LastFailure is the latest run of any sort that was reported as failed or interrupted.
	LastFailure RunInfo
}

// A Pause is a time in which a job's ticks are skipped.
type Pause struct {
	Since time.Time
	Until time.Time // zero while it lasts
	Host  string    // that began it
}

// Paused reports whether the job is paused. The state may be nil.
func (s *JobState) Paused() bool { return s != nil && len(s.Pauses) > 0 && s.Pauses[0].Until.IsZero() }

// Skips reports whether a tick must not run, because the job is paused or was resumed after it.
func (s *JobState) Skips(tick time.Time) bool {
	return s.Paused() || s != nil && len(s.Pauses) > 0 && tick.Before(s.Pauses[0].Until)
}

func newJobState(s *record.JobState, now time.Time) JobState {
	state := JobState{Schedule: s.Schedule, Registered: s.Registered, Due: s.Due, Group: s.Group, File: s.Origin.File, Line: s.Origin.Line}
	for _, p := range s.Pauses {
		if !record.InFuture(p.Until, now) { // It has ended, whatever the clock of the resuming machine said.
			state.Pauses = append(state.Pauses, Pause(p))
		}
	}
	for _, r := range s.Runs {
		state.Runs = append(state.Runs, newJobRun(r, now))
	}
	if s.Failure.Outcome != "" {
		state.LastFailure = newJobRun(s.Failure, now)
	}
	return state
}

func newJobRun(r record.JobRun, now time.Time) RunInfo {
	run := RunInfo{
		Token: r.Token, Tick: r.Tick, Attempt: r.Attempt, Manual: r.Manual, Overlapping: r.Overlapping, Host: r.Host,
		Started: r.Started, Took: r.Ran, Outcome: Outcome(r.Outcome), Details: r.Text, Output: r.Output,
	}
	if r.Outcome == "" {
		if run.Outcome = RunInProgress; now.After(r.Expires) {
			run.Outcome = RunInterrupted
		}
	}
	return run
}

// resolve gives a run that has only claimed its tick the outcome that was reported for it.
func (s *JobState) resolve(run RunInfo) RunInfo {
	if run.Outcome != RunSucceeded || run.Details != record.OverlapText {
		return run
	}
	run.Overlapping, run.Outcome, run.Took, run.Details = true, RunStarted, 0, ""
	if s != nil {
		if i := slices.IndexFunc(s.Runs, func(r RunInfo) bool { return r.Overlapping && r.Token == run.Token }); i >= 0 {
			run.Outcome, run.Took, run.Details = s.Runs[i].Outcome, s.Runs[i].Took, s.Runs[i].Details
		}
	}
	return run
}

// isPassing reports whether err says nothing about the client's rights or the stored data.
func isPassing(err error) bool {
	return errors.Is(err, ErrUnavailable) || errors.Is(err, driver.ErrTemporary)
}
