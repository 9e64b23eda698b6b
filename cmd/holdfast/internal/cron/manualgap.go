package cron

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/record"
)

// A replica that runs a tick reports the gap before it. A manual run that settles a tick has no hook,
// so this file makes that report for it. The operator has seen the gap in the command's output, so
// here, unlike in alert, a replica in doubt stays silent.

// maxSearchedTicks limits the search for earlier reports, whose keys are stored only as hashes.
const maxSearchedTicks = 100_000

// A manualGap is the ticks without a run from first to settled.Previous.
type manualGap struct {
	first   time.Time
	settled holdfast.Tick
}

func isSettledByHand(run holdfast.RunInfo) bool {
	return run.Outcome == holdfast.RunSucceeded && run.Details == record.ManualText
}

// reportManualGaps must come before the follower reports later ticks, which would put the gaps in doubt.
func (f *follower) reportManualGaps(r holdfast.Record) {
	if f.OnFailure == nil || !isSettledByHand(r.LastRun) {
		return
	}
	state, err := f.store.StoredState(f.daemonCtx, f.name)
	if err != nil {
		return
	}
	f.tasks.Go(func() {
		for _, gap := range f.manualGaps(r, state) {
			first, known := f.firstUnreported(gap.first, state)
			last := gap.settled.Previous
			if known && !first.After(last) && f.claimGap(gap) {
				const cause = "no replica ran the job, and a manual run has counted only for a later tick"
				f.Log(missedEvent(f.name, first, last, cause))
				f.OnFailure(f.name, f.missedRun(first, last, cause))
			}
		}
	})
}

// manualGaps returns the gaps since a replica last ran the job, the oldest first.
func (f *follower) manualGaps(r holdfast.Record, state *record.JobState) (gaps []manualGap) {
	schedule := f.job().Schedule
	sameTicks := state.Schedule == schedule.String() && schedule.Disagreement(r.LastRun) == ""
	if !sameTicks || state.Paused() || state.Due.IsZero() {
		return nil
	}
	earliest := state.Due // Earlier ticks had another schedule.
	if len(state.Pauses) > 0 {
		earliest = clock.Later(earliest, schedule.Next(state.Pauses[0].Until))
	}
	if state.Wait.Tick.After(earliest) { // The replica on which it waited has reported the ticks before it.
		earliest = schedule.Next(state.Wait.Tick.Add(-1))
	}
	runs := r.Runs()
	for i, run := range runs {
		historyEnds := i == record.MaxRuns-1
		if !isSettledByHand(run) || historyEnds {
			break
		}
		first := earliest
		if i+1 < len(runs) {
			before := runs[i+1]
			first = clock.Later(first, schedule.Next(cmp.Or(before.Tick, before.Started))) // A run per period has no tick.
		}
		if first.Before(run.Tick) {
			gaps = append(gaps, manualGap{first, schedule.Tick(run.Tick)})
		}
	}
	slices.Reverse(gaps)
	return gaps
}

// firstUnreported returns the first tick, from the given one on, that follows all reports of missed
// ticks. The key of such a report has only its last tick, so it may have covered any earlier one.
func (f *follower) firstUnreported(from time.Time, state *record.JobState) (first time.Time, known bool) {
	if len(state.Alerts) == 0 {
		return from, true
	}
	schedule, now := f.job().Schedule, f.Now()
	first, tick := from, from
	for range maxSearchedTicks {
		if tick.After(now) {
			return first, true
		}
		next := schedule.Next(tick)
		if state.IsClaimed(missedKey(tick)) {
			first = next
		}
		tick = next
	}
	return time.Time{}, false
}

// claimGap reports whether the report is certainly this replica's. A replica that read the record
// just before the manual run ended may be reporting the gap too, with or without the settled tick.
func (f *follower) claimGap(gap manualGap) bool {
	for _, tick := range []time.Time{gap.settled.Time, gap.settled.Previous} {
		if first, err := f.claim(missedKey(tick), statePatience); err != nil || !first {
			return false
		}
	}
	return true
}

// markGapReported is for a replica that has followed the tick before its own. It could not claim the
// reports that it made in an outage, so its successor would repeat them.
func (f *follower) markGapReported(last holdfast.RunInfo) {
	if f.OnFailure != nil && isSettledByHand(last) && last.Tick.Equal(f.tick.Time) {
		f.tasks.Go(func() { _, _ = f.claim(missedKey(last.Tick), statePatience) })
	}
}
