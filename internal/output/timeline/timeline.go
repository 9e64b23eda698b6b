// Package timeline finds the history, the state and the next tick of a job, for the command, the
// console and the schedulers' adapters.
package timeline

import (
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/schedule"
)

// A Timeline is the record of a job at one moment.
type Timeline struct {
	Record   admin.Record
	Schedule *schedule.Schedule // nil if it is unknown
	Now      time.Time
}

// New returns the timeline of r, whose parsed Schedule is s or nil. It ignores a schedule that
// gives other ticks here than on the machine that recorded it, as one in the zone Local may.
func New(r admin.Record, s *schedule.Schedule, now time.Time) Timeline {
	if awaitsFirstRun(r) && !hasTick(s, r.State.Due) || !awaitsFirstRun(r) && !hasTickOf(s, r.LastRun) {
		s = nil
	}
	return Timeline{r, s, now}
}

// awaitsFirstRun reports whether the job has a registered schedule that its last run did not have.
func awaitsFirstRun(r admin.Record) bool {
	return r.State != nil && r.Schedule != r.LastRun.Schedule
}

func hasTick(s *schedule.Schedule, tick time.Time) bool {
	return s != nil && !tick.IsZero() && s.Next(tick.Add(-1)).Equal(tick)
}

func hasTickOf(s *schedule.Schedule, run holdfast.RunInfo) bool {
	return hasTick(s, run.Tick) && s.Next(run.Tick).Equal(run.Due)
}

// NextTick returns the first tick that is still to come. It returns the zero time for a run per
// period, for a paused or removed job, and if the recorded next tick has passed and the schedule is unknown.
func (t Timeline) NextTick() time.Time {
	switch {
	case t.Record.Due.After(t.Now):
		return t.Record.Due
	case t.Schedule != nil && !t.Record.State.Paused() && !t.Record.Removed:
		return t.Schedule.Next(t.Now)
	}
	return time.Time{}
}

// NextTicks returns up to three ticks from NextTick on, in UTC. They show how the schedule was read.
func (t Timeline) NextTicks() (ticks []time.Time) {
	for next := t.NextTick(); !next.IsZero() && next.UTC().Year() <= 9999; next = t.Schedule.Next(next) {
		if ticks = append(ticks, next.UTC()); len(ticks) == 3 || t.Schedule == nil {
			break
		}
	}
	return ticks
}

// ResumeTick returns the argument for [admin.Job.Resume]. It is zero if the schedule is unknown.
// A resumed job is due by its registered schedule, whichever its last run had.
func ResumeTick(r admin.Record, defaultZone *time.Location, now time.Time) holdfast.Tick {
	if IsRegistered(r) {
		r.Schedule = r.State.Schedule
	}
	s, _ := schedule.ParseIn(r.Schedule, defaultZone) // a program may describe its ticks in any way
	t := New(r, s, now)
	if t.Schedule == nil {
		return holdfast.Tick{}
	}
	next := t.Schedule.Next(t.Now)
	return holdfast.Tick{Time: next, Next: t.Schedule.Next(next)}
}
