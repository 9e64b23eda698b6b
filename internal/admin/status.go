package admin

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/record"
)

// describeJob decides a job's status, from the record of its ticks, its state, which may be nil, and
// its group. Everything that shows a job, or raises an alarm for it, follows these rules:
//
//   - It has failed if the run that ended last did, or if a tick could not start after that.
//     Manual runs count like the others. Among runs under the job's lock, tokens outrank clocks.
//   - Its due tick follows that of the last run, unless a new schedule, the end of a pause or its
//     return after a removal has set another since. A paused job has none.
//   - A schedule that all its live replicas have also replaces that of a later run.
//   - It is overdue if that tick is too old, or if the last one lies in the future.
//   - A tick waits if a replica has said so, nothing has happened to it since, and the group is not dead.
//   - A removed job is none of these.
func (found *Record) describeJob(r record.Record, last holdfast.RunInfo, state *record.JobState, now time.Time) {
	if state == nil {
		state = new(record.JobState)
	} else {
		found.State = new(newJobState(state, now))
	}
	if r.Token != 0 {
		found.LastRun = found.State.resolve(last)
		if len(r.Earlier) > 0 {
			found.earlier = &r.Earlier
		}
	}
	found.describeOutcomes(r, state, now)
	found.describeDue(r, state, now)
	found.Removed = found.group != nil && found.group.HasRemoved(state, lastRunTime(r, state, now), now)
	found.Orphaned = found.group != nil && !found.Removed && found.group.Lacks(state, now)
	if found.Removed {
		found.Due, found.Overdue, found.Failed = time.Time{}, false, false
	} else if found.stillWaits(state.Wait, now) {
		found.Waiting = state.Wait
	}
}

// describeDue sets Schedule, Due and Overdue.
func (found *Record) describeDue(r record.Record, state *record.JobState, now time.Time) {
	found.Schedule, found.Due = r.Schedule, r.Next
	gap := r.Next.Sub(r.Tick)
	differs := state.Schedule != "" && state.Schedule != r.Schedule
	changed := differs && r.StartTime(now).Before(state.Since)
	// A replica may have run the old schedule once more, before it too got the new one.
	lagged := differs && !r.Tick.IsZero() && found.group != nil && found.group.AgreesOn(state, now)
	skipped := !r.Next.IsZero() && (found.State.Skips(r.Next) || r.Next.Before(state.Returned))
	switch {
	case r.Token == 0, changed, lagged && r.Tick.Before(state.Due):
		found.Schedule, found.Due, gap = state.Schedule, state.Due, state.Next.Sub(state.Due)
	case lagged && r.Tick.Before(state.Next):
		found.Schedule, found.Due, gap = state.Schedule, state.Next, state.Next.Sub(state.Due)
	case skipped:
		found.Due, gap = state.Due, state.Next.Sub(state.Due)
	}
	if state.Paused() {
		found.Due = time.Time{}
	}
	late := !found.Due.IsZero() && now.Sub(found.Due) > min(gap, record.MaxLateness)
	// A tick from a clock that was ahead keeps all earlier ticks from running.
	blocked := record.InFuture(r.Tick, now)
	found.Overdue = late || blocked
}

func (found *Record) stillWaits(w record.Wait, now time.Time) bool {
	switch last := found.LastRun; {
	case !now.Before(w.Until) || found.State.Skips(w.Tick):
		return false
	case found.group != nil && !found.group.HasLiveReplica(now):
		return false
	case last.Tick.Equal(w.Tick):
		return last.Attempt == w.Attempts && hasFailed(last)
	default:
		return last.Tick.Before(w.Tick)
	}
}

func hasFailed(run holdfast.RunInfo) bool {
	return run.Outcome == holdfast.RunFailed || run.Outcome == holdfast.RunInterrupted
}

// lastRunTime returns when the job was last known to be in use, or the zero time. For a tick that is
// its own time, because its run may start just after the replica has dropped the job.
func lastRunTime(r record.Record, state *record.JobState, now time.Time) time.Time {
	last := r.Tick
	if r.Token != 0 && last.IsZero() {
		last = r.StartTime(now)
	}
	for _, run := range state.Runs {
		if run.Manual {
			last = clock.Later(last, run.Started)
		}
	}
	return last
}

// describeOutcomes sets Failed, LastSuccess and LastFailure. The runs of ticks are in order, so
// only the others need to be compared by time.
func (found *Record) describeOutcomes(r record.Record, state *record.JobState, now time.Time) {
	var latest, failedAt time.Time
	var tickRun holdfast.RunInfo // the one that ended last
	for i, run := range slices.Backward(found.Runs()) {
		if run.Overlapping || run.Outcome == holdfast.RunInProgress {
			continue
		}
		if latest = run.Started.Add(run.Took); i == 0 {
			latest = r.StartTime(now).Add(run.Took)
		}
		tickRun, found.Failed = run, hasFailed(run)
		if found.Failed {
			found.LastFailure, failedAt = run, latest
		}
	}
	for _, run := range append(slices.Clip(state.Runs), state.Failure) {
		info := newJobRun(run, now)
		if run.Started.IsZero() || !hasFailed(info) {
			continue
		}
		end := record.Rank(run.End(), now)
		supersedes := !end.Before(failedAt)
		isSameRun := run.Token != 0 && run.Token == found.LastFailure.Token
		if isSameRun || supersedes {
			found.LastFailure, failedAt = info, end
		}
		startedAfterAll := run.Attempt == 0 && !r.Tick.Before(run.Tick)
		decides := !run.IsTickRun() && !startedAfterAll
		if decides && !end.Before(latest) {
			found.Failed, latest = true, end
		}
	}
	success := record.Rank(state.Success, now)
	if !success.IsZero() && !success.Before(latest) {
		found.Failed = false
	}
	found.LastSuccess = cmp.Or(clock.Later(r.LastSuccess(now), success), state.Success)
	// A replica may have written the run back after a loss of data, at which tokens can start again.
	writtenLate := r.Took > r.Ran+time.Second
	if len(state.Runs) > 0 && !writtenLate {
		found.followTokens(tickRun, clock.Later(latest, success))
	}
}

// followTokens corrects Failed and LastFailure if the runs that ended around the latest time have all
// held the job's lock. A manual run on a replica whose clock is behind would otherwise not count.
func (found *Record) followTokens(tickRun holdfast.RunInfo, latest time.Time) {
	var last holdfast.RunInfo
	for _, run := range append([]holdfast.RunInfo{tickRun}, found.State.Runs...) {
		recent := run.Started.Add(run.Took).Sub(latest).Abs() <= 2*record.MaxLead
		switch {
		case !recent || run.Outcome == holdfast.RunInProgress:
		case run.Token == 0 || run.Overlapping:
			return
		case run.Token > last.Token:
			last = run
		}
	}
	if last.Token == 0 {
		return
	}
	found.Failed = last.Outcome != holdfast.RunSucceeded
	if found.Failed && found.LastFailure.Token != last.Token {
		found.LastFailure = last
	}
}
