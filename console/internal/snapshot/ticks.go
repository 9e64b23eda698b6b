package snapshot

import (
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/schedule"
)

// maxGapTicks limits the counting of ticks, of which a job may have one each second.
const maxGapTicks = 100

// A Gap is a series of ticks that had no run.
type Gap struct {
	First time.Time
	Ticks int
	More  bool // there may be more than Ticks
}

// An Event is a run of a job or, if Gap is not nil, a gap.
type Event struct {
	holdfast.RunInfo
	Gap *Gap
}

// schedule returns nil unless this machine can read the job's schedule, and gets the same ticks
// from it as the machine of the last run.
func (j *Job) schedule() *schedule.Schedule {
	if s, err := j.parse(); err == nil && isTick(s, j.LastRun.Tick) && s.Next(j.LastRun.Tick).Equal(j.LastRun.Due) {
		return s
	}
	return nil
}

func isTick(s *schedule.Schedule, t time.Time) bool {
	return !t.IsZero() && s.Next(t.Add(-time.Second)).Equal(t)
}

// NextTick returns the first tick that is still to come. It returns the zero time for a run per
// period, and if the recorded next tick has passed and the schedule is unknown.
func (j *Job) NextTick() time.Time {
	switch {
	case j.LastRun.Tick.IsZero():
		return time.Time{}
	case j.LastRun.Due.After(j.ReadAt):
		return j.LastRun.Due
	}
	if s := j.schedule(); s != nil {
		return s.Next(j.ReadAt)
	}
	return time.Time{}
}

// Events returns the runs and the gaps, the latest first. A record has only the schedule of its
// last run, so all gaps are those of that schedule.
func (j *Job) Events() (events []Event) {
	s := j.schedule()
	if j.Overdue {
		gap := &Gap{First: j.LastRun.Due, Ticks: 1, More: true}
		if s != nil {
			gap = newGap(s, j.LastRun.Tick, j.ReadAt)
		}
		if gap != nil {
			events = append(events, Event{Gap: gap})
		}
	}
	var later time.Time
	for _, run := range j.Runs() {
		if s != nil && isTick(s, run.Tick) {
			if gap := newGap(s, run.Tick, later); gap != nil {
				events = append(events, Event{Gap: gap})
			}
		}
		events, later = append(events, Event{RunInfo: run}), run.Tick
	}
	return events
}

// newGap returns the ticks between two times, or nil if there are none.
func newGap(s *schedule.Schedule, after, before time.Time) *Gap {
	gap := &Gap{First: s.Next(after)}
	for t := gap.First; !t.IsZero() && t.Before(before); t = s.Next(t) {
		if gap.More = gap.Ticks == maxGapTicks; gap.More {
			break
		}
		gap.Ticks++
	}
	if gap.Ticks == 0 {
		return nil
	}
	return gap
}
