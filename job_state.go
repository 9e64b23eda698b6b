package holdfast

import (
	"errors"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/record"
)

// JobState is what a [Job] has recorded. Its times are on the clocks of the machines that wrote them.
type JobState struct {
	Schedule   string    // as last registered; "" if the job has not been
	Registered time.Time // when that was
	Due        time.Time // the first tick after the job got that schedule, or was last resumed
	Pauses     []Pause   // up to ten, the latest first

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
	state := JobState{Schedule: s.Schedule, Registered: s.Registered, Due: s.Due}
	for _, p := range s.Pauses {
		state.Pauses = append(state.Pauses, Pause(p))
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

// describeJob fills in the fields of a job from the record of its ticks and its state, which may be nil.
func (found *Record) describeJob(r record.Record, state *record.JobState, now time.Time) {
	if state == nil {
		state = new(record.JobState)
	} else {
		found.State = new(newJobState(state, now))
	}
	if r.Token != 0 {
		found.LastRun = found.State.resolve(newRunInfo(r))
		if len(r.Earlier) > 0 {
			found.earlier = &r.Earlier
		}
	}
	found.describeOutcomes(r, state, now)

	found.Schedule, found.Due = r.Schedule, r.Next
	gap := r.Next.Sub(r.Tick)
	// The state knows better if the schedule has changed, or a pause has ended, since the last run began.
	changed := state.Schedule != "" && state.Schedule != r.Schedule
	if r.Token == 0 || changed && r.StartTime(now).Before(state.Since) {
		found.Schedule, found.Due, gap = state.Schedule, state.Due, state.Next.Sub(state.Due)
	} else if !r.Next.IsZero() && found.State.Skips(r.Next) {
		found.Due, gap = state.Due, state.Next.Sub(state.Due)
	}
	if state.Paused() {
		found.Due = time.Time{}
	}
	found.Overdue = !found.Due.IsZero() && now.Sub(found.Due) > min(gap, maxLateness) || r.Tick.Sub(now) > maxTickLead
}

// describeOutcomes sets Failed, LastSuccess and LastFailure. The runs of ticks are in order, so
// only the others need to be compared by time.
func (found *Record) describeOutcomes(r record.Record, state *record.JobState, now time.Time) {
	var latest, failedAt time.Time
	for i, run := range slices.Backward(found.Runs()) {
		if run.Overlapping || run.Outcome == RunInProgress {
			continue
		}
		if latest = run.Started.Add(run.Took); i == 0 {
			latest = r.StartTime(now).Add(run.Took)
		}
		if found.Failed = run.Outcome == RunFailed || run.Outcome == RunInterrupted; found.Failed {
			found.LastFailure, failedAt = run, latest
		}
	}
	for _, run := range append(slices.Clip(state.Runs), state.Failure) {
		info := newJobRun(run, now)
		if run.Started.IsZero() || info.Outcome != RunFailed && info.Outcome != RunInterrupted {
			continue
		}
		hidesOutput := run.Manual && state.Failure.Output != "" && run != state.Failure
		if !hidesOutput && !run.End().Before(failedAt) || run.Token != 0 && run.Token == found.LastFailure.Token {
			found.LastFailure, failedAt = info, run.End()
		}
		startedAfterAll := run.Attempt == 0 && !r.Tick.Before(run.Tick)
		if !run.IsTickRun() && !startedAfterAll && !run.End().Before(latest) {
			found.Failed, latest = true, run.End()
		}
	}
	if !state.Success.IsZero() && !state.Success.Before(latest) {
		found.Failed = false
	}
	found.LastSuccess = clock.Later(r.LastSuccess(now), state.Success)
}

// isPassing reports whether err says nothing about the client's rights or the stored data.
func isPassing(err error) bool {
	return errors.Is(err, ErrUnavailable) || errors.Is(err, driver.ErrTemporary)
}
