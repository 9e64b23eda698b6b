package record

import (
	"slices"
	"time"
)

const (
	// registrationAge is when a registration is repeated, well before it expires.
	registrationAge = 30 * 24 * time.Hour

	maxJobCrontabs = 8
)

// An Origin is the line from which "holdfast cron" has taken a job's schedule.
type Origin struct {
	Crontab string `json:"crontab"` // a digest, as in a Replica
	File    string `json:"file,omitempty"`
	Line    int    `json:"line,omitempty"`
}

// A Registration is a job as one replica has it.
type Registration struct {
	Origin
	Group     string
	Schedule  string
	Due, Next time.Time // its next two ticks
	CatchUp   time.Time // the tick before Due, if the replica catches up on it
	First     bool      // since the replica has loaded its file; it replaces the schedule of any other
}

// SetSchedule registers a schedule with its next two ticks.
func (s *JobState) SetSchedule(schedule string, due, next, now time.Time) {
	s.Registered = now
	if s.Schedule != schedule {
		s.Schedule, s.Origin = schedule, Origin{}
		s.SetDue(due, next, now)
	}
	if InFuture(s.Since, now) { // A wrong clock must not skip the ticks until its time.
		s.SetDue(due, next, now)
		s.Returned = time.Time{}
	}
}

// SetDue sets the first tick of the registered schedule that needs a run, and the one after it.
func (s *JobState) SetDue(due, next, now time.Time) {
	s.Since, s.Due, s.Next = now, due.UTC(), next.UTC()
}

// Register records that a replica has the job. It changes nothing if the state says so already.
// The group is nil if it is unknown.
func (s *JobState) Register(r Registration, g *GroupState, now time.Time) {
	r.File = Cut(r.File, maxEarlierText)
	outdated := s.Schedule != r.Schedule || s.Origin != r.Origin || InFuture(s.Since, now)
	if outdated && s.yieldsTo(r, g, now) {
		s.SetSchedule(r.Schedule, r.Due, r.Next, now)
		s.Origin = r.Origin
	}
	if !slices.Contains(s.Crontabs, r.Crontab) {
		others := slices.DeleteFunc(s.Crontabs, func(digest string) bool { return g != nil && !g.InUse(digest, now) })
		s.Crontabs = prepend(r.Crontab, others, maxJobCrontabs)
	}
	if !s.Removed.IsZero() && s.Schedule == r.Schedule {
		s.skipMissedTicks(r, now)
	}
	s.Group, s.Removed = r.Group, time.Time{}
	if now.Sub(s.Registered) > registrationAge {
		s.Registered = now
	}
}

// skipMissedTicks skips the ticks that a removed job does not catch up on.
func (s *JobState) skipMissedTicks(r Registration, now time.Time) {
	due, next := r.Due, r.Next
	if !r.CatchUp.IsZero() {
		due, next = r.CatchUp, r.Due
	}
	if due.After(s.Due) {
		s.SetDue(due, next, now)
	}
	s.Returned = s.Due
}

// yieldsTo reports whether r may replace the schedule and its origin. Two live replicas must not
// overwrite each other without end.
func (s *JobState) yieldsTo(r Registration, g *GroupState, now time.Time) bool {
	switch {
	case r.First || s.Schedule == "":
		return true
	case s.Origin.Crontab == "": // The states that v0.5.0 stored have no origin.
		return s.Schedule == r.Schedule
	}
	return g != nil && s.Origin.Crontab != r.Crontab && !g.InUse(s.Origin.Crontab, now)
}

// NoteRemoval records that the job was found to be removed, unless it has been registered since the
// group was read. The group itself forgets old crontabs. It reports whether the state has changed.
func (s *JobState) NoteRemoval(g *GroupState, now time.Time) bool {
	_, known := g.history(s)
	isNew := known && !g.Has(s, now) && s.Removed.IsZero()
	if isNew {
		s.Removed = now
	}
	return isNew
}
