package timeline

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/epoch"
)

// NoRun stands in for the outcome of a job that has not run.
const NoRun holdfast.Outcome = "new"

// HasRun reports whether a tick or a period of the job has a run on record.
func HasRun(r admin.Record) bool { return r.LastRun.Outcome != "" }

// IsPeriodic reports whether the job runs per period, and so has no ticks.
func IsPeriodic(r admin.Record) bool {
	return HasRun(r) && r.LastRun.Tick.IsZero() && r.Schedule == ""
}

// IsRegistered reports whether a scheduler has recorded the job's schedule.
func IsRegistered(r admin.Record) bool { return r.State != nil && r.State.Schedule != "" }

// IsPaused reports whether a pause keeps the job from running. A removed job keeps its pause in case
// it returns, but nobody needs to end it.
func IsPaused(r admin.Record) bool { return r.State.Paused() && !r.Removed }

// IsWaiting reports whether a replica is still trying one of the job's ticks.
func IsWaiting(r admin.Record) bool { return !r.Waiting.Tick.IsZero() }

// GroupName returns the job's group, or "" if it is unknown.
func GroupName(r admin.Record) string {
	if r.State == nil {
		return ""
	}
	return r.State.Group
}

// PausedSince returns the start of the job's pause, or the zero time if it is not paused.
func PausedSince(r admin.Record) time.Time {
	if !r.State.Paused() {
		return time.Time{}
	}
	return r.State.Pauses[0].Since
}

// IsFailure reports whether the run failed or was interrupted.
func IsFailure(run holdfast.RunInfo) bool {
	return run.Outcome == holdfast.RunFailed || run.Outcome == holdfast.RunInterrupted
}

// Details returns the details of a run, also of one that has died without recording any.
func Details(run holdfast.RunInfo) string {
	if run.Outcome == holdfast.RunInterrupted && run.Took == 0 {
		return cmp.Or(run.Details, "the run ended without recording an outcome")
	}
	return run.Details
}

// Unrepeated returns the last run if a crash or a signal has cut its tick short, and no replica is
// known to be trying that again. Otherwise it returns nil.
func Unrepeated(r admin.Record) *holdfast.RunInfo {
	run := Current(r)
	cutShort := r.Failed && run.Outcome == holdfast.RunInterrupted && !run.Tick.IsZero()
	if !cutShort || IsWaiting(r) {
		return nil
	}
	return &run
}

// IsLastRun reports whether run describes r.LastRun.
func IsLastRun(r admin.Record, run holdfast.RunInfo) bool {
	return HasRun(r) && !run.Manual && run.Attempt > 0 && run.Token == r.LastRun.Token
}

// OtherRuns returns the runs and the failures to start that r.Runs lacks, the latest first.
func OtherRuns(r admin.Record) []holdfast.RunInfo {
	if r.State == nil || len(r.State.Runs) == 0 {
		return nil
	}
	ticks := r.Runs()
	return slices.DeleteFunc(slices.Clone(r.State.Runs), func(run holdfast.RunInfo) bool {
		// An overlapping run is in both lists, and so is a manual one that has counted for a tick.
		return run.Token != 0 && slices.ContainsFunc(ticks, func(t holdfast.RunInfo) bool { return t.Token == run.Token })
	})
}

// Current returns the run that gives the job its state: the one in progress, or else the failure
// that no success has ended, or else the latest other one. Without any, the outcome is [NoRun].
func Current(r admin.Record) holdfast.RunInfo {
	last, others := r.LastRun, OtherRuns(r)
	if last.Outcome = cmp.Or(last.Outcome, NoRun); last.Outcome == holdfast.RunInProgress {
		return last
	}
	if i := slices.IndexFunc(others, func(run holdfast.RunInfo) bool { return run.Outcome == holdfast.RunInProgress }); i >= 0 {
		return others[i]
	}
	if r.Failed {
		if IsLastRun(r, r.LastFailure) { // which has more fields
			return last
		}
		return r.LastFailure
	}
	for _, run := range others {
		if !IsFailure(run) && (IsFailure(last) || run.Started.After(last.Started)) {
			return run
		}
	}
	return last
}

// HasToken reports whether a hold with that token belongs to the leader in r, to the job's last run
// or to a manual one.
func HasToken(r admin.Record, token int64) bool {
	return token != 0 && (token == epoch.Strip(r.Leader.Token) || token == r.LastRun.Token ||
		r.State != nil && slices.ContainsFunc(r.State.Runs, func(run holdfast.RunInfo) bool { return run.Token == token }))
}

// States are the words by which jobs can be selected. A job may be in several states.
var States = []string{"problem", "overdue", "failed", "abandoned", "waiting", "paused", "removed", "running", "succeeded", "new"}

// InState reports whether the job is in one of [States]. Its group may be nil.
func InState(r admin.Record, g *Group, state string) bool {
	switch state {
	case "problem":
		return r.Overdue || r.Failed || g.IsAbandoned()
	case "overdue":
		return r.Overdue
	case "failed":
		return r.Failed
	case "abandoned":
		return g.IsAbandoned()
	case "waiting":
		return IsWaiting(r)
	case "paused":
		return IsPaused(r)
	case "removed":
		return r.Removed
	case "running":
		return Current(r).Outcome == holdfast.RunInProgress
	}
	// As in the lists, any other state takes the place of a success and of "new".
	other := r.Overdue || r.Failed || r.Removed || IsWaiting(r) || IsPaused(r)
	return !other && string(Current(r).Outcome) == state
}
