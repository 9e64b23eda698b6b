package admin

import (
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/record"
)

// JobState is what a [Job] has recorded. Its times are on the clocks of the machines that wrote them.
type JobState struct {
	Schedule   string        // as last registered; "" if the job has not been
	Registered time.Time     // when that was
	Due        time.Time     // the first tick after the job got that schedule, or was last resumed
	Pauses     record.Pauses // up to ten, the latest first

	// These say where "holdfast cron" has found the job. They are zero if that is unknown.
	Group string
	File  string
	Line  int

	// Runs has the manual and overlapping runs and the failures to start, the latest first. Only
	// the last 20 are kept, and those in progress.
	Runs []holdfast.RunInfo
}

// Paused reports whether the job is paused. The state may be nil.
func (s *JobState) Paused() bool { return s != nil && s.Pauses.Paused() }

// Skips reports whether a tick must not run, because the job is paused or was resumed after it.
func (s *JobState) Skips(tick time.Time) bool {
	return s != nil && s.Pauses.Skips(tick)
}

func newJobState(s *record.JobState, now time.Time) JobState {
	state := JobState{Schedule: s.Schedule, Registered: s.Registered, Due: s.Due, Group: s.Group, File: s.Origin.File, Line: s.Origin.Line}
	state.Pauses = s.PausesAt(now)
	for _, r := range s.Runs {
		state.Runs = append(state.Runs, newJobRun(r, now))
	}
	return state
}

func newJobRun(r record.JobRun, now time.Time) holdfast.RunInfo {
	run := holdfast.RunInfo{
		Token: r.Token, Tick: r.Tick, Attempt: r.Attempt, Manual: r.Manual, Overlapping: r.Overlapping, Host: r.Host,
		Started: r.Started, Took: r.Ran, Outcome: holdfast.Outcome(r.Outcome), Details: r.Text, Output: r.Output,
	}
	if r.Outcome == "" {
		run.Outcome = holdfast.RunInProgress
		if now.After(r.Expires) {
			run.Outcome = holdfast.RunInterrupted
		}
	}
	return run
}

// resolve gives a run that has only claimed its tick the outcome that was reported for it.
func (s *JobState) resolve(run holdfast.RunInfo) holdfast.RunInfo {
	if run.Outcome != holdfast.RunSucceeded || run.Details != record.OverlapText {
		return run
	}
	run.Overlapping, run.Outcome, run.Took, run.Details = true, holdfast.RunStarted, 0, ""
	if s != nil {
		if i := slices.IndexFunc(s.Runs, func(r holdfast.RunInfo) bool { return r.Overlapping && r.Token == run.Token }); i >= 0 {
			run.Outcome, run.Took, run.Details = s.Runs[i].Outcome, s.Runs[i].Took, s.Runs[i].Details
		}
	}
	return run
}
