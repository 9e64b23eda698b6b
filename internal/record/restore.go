package record

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/internal/clock"
)

// A replica of "holdfast cron" remembers what it has read of its jobs, and writes that back after a loss
// of data. These rules tell such a loss from an operator's change. They compare pauses and ticks by
// identity where they can, because the times in a record come from several clocks.

// NextMark returns the time for Forgotten or Resumed. It is after both, whatever the clocks say.
func (s *JobState) NextMark(now time.Time) time.Time {
	return clock.Later(now, s.mark().Add(time.Millisecond))
}

func (s *JobState) mark() time.Time { return clock.Later(s.Forgotten, s.Resumed) }

// Lacks reports whether s has lost a pause, the end of one, or the job's return, that the state known
// had earlier. Without its return, the job would owe the ticks during which it was removed.
func (s *JobState) Lacks(known *JobState) bool {
	// SetSchedule drops a return that a wrong clock has dated.
	lostReturn := s.Returned.IsZero() && !known.Returned.IsZero() && !InFuture(known.Since, time.Now())
	switch {
	case s.mark().After(known.mark()): // An operator has ended all pauses since.
		return false
	case len(s.Pauses) == 0:
		return len(known.Pauses) > 0 || lostReturn
	}
	latest := s.Pauses[0]
	i := slices.IndexFunc(known.Pauses, func(p Pause) bool { return p.Since.Equal(latest.Since) })
	if i < 0 { // The pause is new, unless a snapshot has brought back one that was forgotten.
		mark := Rank(known.mark(), time.Now())
		return s.mark().Before(mark) && latest.Since.Before(mark)
	}
	lostResume := s.Paused() && !known.Paused()
	return i > 0 || lostResume || lostReturn
}

// Restore gives s what it lacks of known, and reports whether that was anything.
func (s *JobState) Restore(known *JobState) bool {
	if !s.Lacks(known) {
		return false
	}
	s.Pauses, s.Forgotten, s.Resumed = slices.Clone(known.Pauses), known.Forgotten, known.Resumed
	s.Returned = clock.Later(s.Returned, known.Returned)
	if s.Schedule == known.Schedule { // Otherwise the ticks of an ended pause would make the job overdue.
		s.Since, s.Due, s.Next = known.Since, known.Due, known.Next
	}
	return true
}

// RestoreRun records run, an attempt of a tick that has ended, if the store has lost it. It reports
// whether the store had, also with an error.
func (s *Store) RestoreRun(ctx context.Context, run Record) (lost bool, err error) {
	stored, err := s.Get(ctx, run.Name, 0)
	for err == nil && stored.lacks(run) {
		lost = true
		if stored.Outcome == "" { // It was running at the time of a snapshot, and must not count as interrupted.
			stored.Token = 0
		}
		successor := stored.Successor(time.Now())
		run.Kind, run.Success, run.Earlier = Once, successor.Success, successor.Earlier
		run.Took = max(time.Since(run.Started), 0)
		// A later attempt may be running. Its report would fail against a version from the present time.
		run.Version = max(stored.Version+1, run.Tick.UnixMicro())
		var res Result
		res, err = s.Put(ctx, run, stored.Version, run.RunTTL(), 0)
		stored = res.Stored
	}
	return lost, err
}

// lacks reports whether r is from before the end of run.
func (r Record) lacks(run Record) bool {
	// A reset leaves the run among the earlier ones, and so does any run that follows it.
	passed := slices.ContainsFunc(r.Earlier, func(e EarlierRun) bool {
		return e.Tick.Equal(run.Tick) && e.Retries == run.Retries
	})
	otherUse := r.Check(Once) != nil || (r.Token != 0 && r.Tick.IsZero())
	order := cmp.Or(r.Tick.Compare(run.Tick), cmp.Compare(r.Retries, run.Retries))
	unreported := order == 0 && r.Outcome == "" && run.Outcome == Succeeded
	return !passed && !otherUse && (order < 0 || unreported)
}
