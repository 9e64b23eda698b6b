package alert

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/record"
)

// maxSearchedTicks limits the search for earlier reports, whose keys are stored only as hashes.
const maxSearchedTicks = 100_000

// A manualGap is the ticks without a run from first to settled.Previous.
type manualGap struct {
	first   time.Time
	settled holdfast.Tick
}

// IsSettledByHand reports whether run is a manual run that has counted for its tick.
func IsSettledByHand(run holdfast.RunInfo) bool {
	return run.Outcome == holdfast.RunSucceeded && run.Details == record.ManualText
}

// ReportManualGaps reports the ticks that were missed before the job's latest manual runs. It must come
// before the follower reports later ticks, which would put the gaps in doubt.
func (r *Reporter) ReportManualGaps(ticks admin.Record) {
	if r.OnFailure == nil || !IsSettledByHand(ticks.LastRun) {
		return
	}
	state, err := r.Store.StoredState(r.daemonCtx, r.name)
	if err != nil {
		return
	}
	r.Tasks.Go(func() {
		for _, gap := range r.manualGaps(ticks, state) {
			first, known := r.firstUnreported(gap.first, state)
			last := gap.settled.Previous
			if known && !first.After(last) && r.claimGap(gap) {
				const cause = "no replica ran the job, and a manual run has counted only for a later tick"
				r.Log(MissedEvent(r.name, first, last, cause))
				r.OnFailure(r.name, r.missedRun(first, last, cause))
			}
		}
	})
}

// manualGaps returns the gaps since a replica last ran the job, the oldest first.
func (r *Reporter) manualGaps(ticks admin.Record, state *record.JobState) (gaps []manualGap) {
	schedule := r.job().Schedule
	sameTicks := state.Schedule == schedule.String() && schedule.Disagreement(ticks.LastRun) == ""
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
	runs := ticks.Runs()
	for i, run := range runs {
		historyEnds := i == record.MaxRuns-1
		if !IsSettledByHand(run) || historyEnds {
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
func (r *Reporter) firstUnreported(from time.Time, state *record.JobState) (first time.Time, known bool) {
	if len(state.Alerts) == 0 {
		return from, true
	}
	schedule, now := r.job().Schedule, r.Now()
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
func (r *Reporter) claimGap(gap manualGap) bool {
	for _, tick := range []time.Time{gap.settled.Time, gap.settled.Previous} {
		if first, err := r.claim(missedKey(tick), r.Patience); err != nil || !first {
			return false
		}
	}
	return true
}

// MarkGapReported is for a replica that has followed the tick before its own. It could not claim the
// reports that it made in an outage, so its successor would repeat them.
func (r *Reporter) MarkGapReported(last holdfast.RunInfo, tick time.Time) {
	if r.OnFailure != nil && IsSettledByHand(last) && last.Tick.Equal(tick) {
		r.Tasks.Go(func() { _, _ = r.claim(missedKey(last.Tick), r.Patience) })
	}
}
