package cron

import (
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/record"
)

// This file has the rules of the simulation that an operator relies on, who sees only the alerts.

// A job that stops running is never silent.
func (s *simulation) checkNotSilent(job *crontab.Job, r admin.Record) {
	tick := s.firstOwedTick(job)
	stopped := time.Since(tick) > record.MaxLateness
	intended := job.Name == "g/c" && s.dropped || s.hadSince("pause", time.Now())
	// A loss erases the ticks that a job owes, and so may a replica with another schedule.
	erased := s.hadSince("loss canary change", s.lastActivity(job))
	if s.lasts("the silence of "+job.Name, stopped && !intended && !erased && !r.Overdue, time.Minute) {
		s.Errorf("%s has not run since tick %v, but is not overdue: %+v", job.Name, tick, r)
	}
}

// An alert ends once its cause is repaired.
func (s *simulation) checkAlertEnds(job *crontab.Job, r admin.Record) {
	now, since := time.Now(), s.lastActivity(job)
	if job.Name == "g/c" && since.Equal(s.returned) {
		since = since.Add(-job.CatchUp)
	}
	hasCause := s.Now().After(job.Schedule.Next(since)) || s.lostInProgress(job, r.Due)
	inFile := job.Name != "g/c" || !s.dropped
	// Some replicas still have another schedule, or the store has yet to learn what has happened.
	unsettled := s.hadSince("change canary outage", now)
	// A job that loses its replicas just after a change may be overdue early, by its old schedule.
	unsettled = unsettled || !s.served(job, now, now) && s.hadSince("change", since)
	if s.lasts("the alert of "+job.Name, r.Overdue && inFile && !hasCause && !unsettled, time.Minute) {
		s.Errorf("%s is overdue, although it owes no tick: %+v", job.Name, r)
	}
}

// firstOwedTick returns the first tick for which the operator still expects a run.
func (s *simulation) firstOwedTick(job *crontab.Job) time.Time {
	return job.Schedule.Next(s.lastActivity(job))
}

// lastActivity returns the latest time up to which a job owes no tick.
func (s *simulation) lastActivity(job *crontab.Job) time.Time {
	s.history.mu.Lock()
	defer s.history.mu.Unlock()
	last := clock.Later(s.lives[0].begin, clock.Later(s.owedFrom[job.Name], s.repaired[job.Name]))
	for _, run := range s.history.runs {
		counts := !run.Manual || run.Settles && run.succeeded
		if run.Job.Name == job.Name && counts {
			last = clock.Later(last, run.Tick.Time)
		}
	}
	return last
}
