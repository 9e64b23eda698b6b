package cron

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/alert"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/internal/admin"
)

const sampleInterval = 20 * time.Second

// had reports whether a fault of one of the kinds, which are separated by spaces, has touched the time.
func (s *simulation) had(kinds string, from, to time.Time) bool {
	return slices.ContainsFunc(s.faults, func(f *fault) bool {
		return strings.Contains(kinds, f.kind) && !f.begin.After(to) && (f.end.IsZero() || !f.end.Before(from))
	})
}

func (s *simulation) hadSince(kinds string, from time.Time) bool {
	return s.had(kinds, from, time.Now())
}

// served reports whether one replica has had the job with its schedule for all of that time.
func (s *simulation) served(job *crontab.Job, from, to time.Time) bool {
	return !to.After(time.Now()) && slices.ContainsFunc(s.lives, func(l *life) bool {
		has := slices.ContainsFunc(l.jobs, func(j *crontab.Job) bool { return j.Name == job.Name && j.Schedule.String() == job.Schedule.String() })
		return has && !l.canary && !l.begin.After(from) && (l.end.IsZero() || l.end.After(to))
	})
}

// lostInProgress reports whether the store has lost an attempt of the tick before its end. The replicas
// then write back the tick before it, so the job is overdue. Otherwise nothing would show a run that has
// died with its replica.
func (s *simulation) lostInProgress(job *crontab.Job, tick time.Time) bool {
	s.history.mu.Lock()
	defer s.history.mu.Unlock()
	return slices.ContainsFunc(s.history.attempts(job.Name, tick), func(r *pastRun) bool {
		return s.had("loss", r.begin, cmp.Or(r.end, time.Now()))
	})
}

// lasts reports, once, that a condition has held at every sample for longer than limit.
func (s *simulation) lasts(name string, condition bool, limit time.Duration) bool {
	since, known := s.watched[name]
	switch {
	case !condition:
		delete(s.watched, name)
	case !known:
		s.watched[name] = time.Now()
	case time.Since(since) > limit:
		s.watched[name] = time.Now().Add(time.Hour)
		s.note("this is where %s broke a rule", name)
		return true
	}
	return false
}

// checkNow checks the rules that need the store's present state.
func (s *simulation) checkNow() {
	list, err := admin.Of(s.operator).Records(s.Context())
	s.must(err)
	records := map[string]admin.Record{}
	for _, r := range list {
		records[r.Name] = r
	}
	for _, job := range s.jobs {
		if !job.Each {
			s.checkStart(job, records[job.Name])
			s.checkOverdue(job, records[job.Name])
			s.checkListed(job, records[job.Name])
			s.checkStatus(job, records[job.Name])
			s.checkNotSilent(job, records[job.Name])
			s.checkAlertEnds(job, records[job.Name])
		}
	}
	s.checkRemoved(records["g/new"], true)
	s.checkRemoved(records["g/c"], s.dropped && !s.jobs[2].Each)
}

// A tick that nothing keeps from running starts, also if the replica on which it waited is gone.
func (s *simulation) checkStart(job *crontab.Job, r admin.Record) {
	now, tick := time.Now(), latestTick(job, s.Now()).Time
	s.history.mu.Lock()
	waitedAt, waited := s.history.logged(job.Name, tick, "waiting unstarted")
	s.history.mu.Unlock()
	handedOver := waited && !s.had("outage", tick, waitedAt) && s.served(job, now, now)
	owed := r.LastRun.Tick.Before(tick) && !job.Overlap && (s.served(job, tick.Add(-time.Minute), now) || handedOver)
	fits := s.freeConnections() > 3 && (s.maxJobs == 0 || !s.isBusy())
	free := owed && fits && !s.hadSince("outage breakage", now) && !s.hadSince("pause loss step", tick.Add(-time.Minute))
	if free {
		holders, err := s.operator.HoldersOf(s.Context(), job.Name)
		s.must(err)
		free = len(holders) == 0
	}
	if s.lasts("the start of "+job.Name+tick.String(), free, maxBackoff+10*time.Second) {
		s.Errorf("tick %v of %s does not start, although it could", tick, job.Name)
	}
}

// While a replica has the job, the hook is told within a minute of its becoming overdue.
func (s *simulation) checkOverdue(job *crontab.Job, r admin.Record) {
	now := time.Now()
	applies := r.Overdue && job.Schedule.Next(r.Due).Sub(r.Due) > 5*time.Minute && s.served(job, r.Due.Add(5*time.Minute), now)
	s.history.mu.Lock()
	told := slices.ContainsFunc(s.history.alerts, func(a pastAlert) bool {
		counted := a.Outcome == alert.Overdue && strings.Contains(a.Details, " other job") && a.at.After(r.Due)
		// With --overlap, a tick may be given up before it is overdue, and is then not reported again.
		names := a.Outcome == alert.Overdue || a.Outcome == alert.Missed || a.Outcome == alert.Unstarted && job.Overlap
		return counted || names && a.name == job.Name && !a.lastTick().Before(r.Due)
	})
	s.history.mu.Unlock()
	// A replica that is cut off may not know that a pause has ended.
	blind := s.hadSince("outage", r.Due) && s.hadSince("pause", r.Due.Add(-30*time.Minute))
	blind = blind || s.lostInProgress(job, r.Due)
	late := now.Sub(r.Due) > 6*time.Minute && !s.hadSince("step", r.Due)
	if s.lasts("the hook of "+job.Name, applies && late && !told && !blind, 0) {
		s.Errorf("the hook has not been told that tick %v of %s is overdue", r.Due, job.Name)
	}
}

// A job that a replica has is listed with its schedule within two minutes.
func (s *simulation) checkListed(job *crontab.Job, r admin.Record) {
	now := time.Now()
	calm := s.served(job, now, now) && !s.hadSince("outage canary loss change", now.Add(-sampleInterval))
	if s.lasts("the listing of "+job.Name, calm && r.Schedule != job.Schedule.String(), time.Minute) {
		s.Errorf("%s is listed with the schedule %q", job.Name, r.Schedule)
	}
	if r.Removed && s.served(job, now.Add(-time.Second), now) && !s.hadSince("outage", now.Add(-time.Minute)) {
		s.Errorf("%s is removed, although a replica has it", job.Name)
	}
}

// A job that has left the crontab on purpose is removed.
func (s *simulation) checkRemoved(r admin.Record, gone bool) {
	if r.Kind == "" {
		return
	}
	now := time.Now()
	hasSharedJob := slices.ContainsFunc(s.jobs, func(job *crontab.Job) bool { return !job.Each && s.served(job, now, now) })
	doubt := s.hadSince("outage canary", now) || !hasSharedJob
	if r.Name != "g/new" { // How its other replicas have ended matters too.
		doubt = doubt || s.hadSince("kill outage loss step pause", time.Time{}) || s.ranByHand(r.Name)
	}
	if s.lasts("the removal of "+r.Name, gone && !doubt && (!r.Removed || r.Overdue || r.Failed), time.Minute) {
		s.Errorf("%s is not removed: %+v", r.Name, r)
	}
}

func (s *simulation) isBusy() bool {
	s.history.mu.Lock()
	defer s.history.mu.Unlock()
	// A run also keeps its place until its outcome is recorded.
	return s.running.Load() > 0 || slices.ContainsFunc(s.history.runs, func(r *pastRun) bool { return r.end.IsZero() })
}

func (s *simulation) ranByHand(name string) bool {
	s.history.mu.Lock()
	defer s.history.mu.Unlock()
	return slices.ContainsFunc(s.history.runs, func(r *pastRun) bool { return r.Manual && r.Job.Name == name })
}

// A job's status agrees with its latest run, unless a fault has come between.
func (s *simulation) checkStatus(job *crontab.Job, r admin.Record) {
	s.history.mu.Lock()
	defer s.history.mu.Unlock()
	var last *pastRun
	for _, run := range s.history.runs {
		if run.Job.Name == job.Name {
			last = run
		}
	}
	if last == nil || last.end.IsZero() || job.Overlap || r.Removed || s.hadSince("kill outage loss breakage step", last.begin) {
		return
	}
	if r.Failed == last.succeeded || r.Failed && r.LastFailure.Details != "broken" {
		s.Errorf("after a run with success %v, the record of %s is %+v", last.succeeded, job.Name, r)
	}
	rescheduled := last.Job.Schedule.String() != job.Schedule.String() || s.hadSince("change", last.begin)
	if r.Overdue && !last.Manual && !rescheduled && s.Now().Before(last.Tick.Next) {
		s.Errorf("%s is overdue, although its latest tick has run", job.Name)
	}
}

// checkHistory checks the rules for each tick that has passed.
func (s *simulation) checkHistory() {
	s.history.mu.Lock()
	defer s.history.mu.Unlock()
	for _, job := range slices.Concat(s.former, s.jobs) {
		for at := job.Schedule.Next(s.lives[0].begin); at.Before(time.Now()); at = job.Schedule.Next(at) {
			tick, attempts := job.Schedule.Tick(at), s.history.attempts(job.Name, at)
			s.checkAccountedFor(job, tick, attempts)
			if !job.Each && !s.had("loss", at, tick.Next) {
				s.checkAttempts(job, tick, attempts)
				s.checkRepair(job, tick, attempts)
				s.checkFinalFailure(job, tick, attempts)
				s.checkManualGap(job, at, attempts)
			}
		}
	}
}

// A tick starts on time, or the log names it. In the end it has run, or the log says why not.
func (s *simulation) checkAccountedFor(job *crontab.Job, tick holdfast.Tick, attempts []*pastRun) {
	const slack = 45 * time.Second // for a step of the clock
	limit := tick.Time.Add(20 * time.Second)
	if s.had("step", tick.Time.Add(-slack), limit) {
		limit = limit.Add(slack)
	}
	loggedAt, logged := s.history.logged(job.Name, tick.Time, "waiting unstarted paused missed")
	onTime := len(attempts) > 0 && attempts[0].begin.Before(limit) || logged && loggedAt.Before(limit)
	if !onTime && s.served(job, tick.Time.Add(-slack), limit) && !s.had("pause", tick.Time, limit) {
		s.Errorf("tick %v of %s has neither started on time, nor been logged", tick.Time, job.Name)
	}
	_, explained := s.history.logged(job.Name, tick.Time, "paused missed exhausted")
	repaired := slices.ContainsFunc(s.history.runs, func(r *pastRun) bool { return r.Manual && r.Job.Name == job.Name && r.Tick.Time.Equal(tick.Time) })
	if len(attempts) == 0 && !explained && !repaired && s.served(job, tick.Time.Add(-slack), tick.Next.Add(slack)) {
		s.Errorf("tick %v of %s was missed in silence", tick.Time, job.Name)
	}
}

// A tick has no more than its attempts, and none after a success or after it was called missed.
func (s *simulation) checkAttempts(job *crontab.Job, tick holdfast.Tick, attempts []*pastRun) {
	if len(attempts) > job.Attempts() {
		s.Errorf("tick %v of %s had %d attempts", tick.Time, job.Name, len(attempts))
	}
	for i, run := range attempts {
		if i > 0 && attempts[i-1].succeeded && !s.had("outage", attempts[i-1].end, attempts[i-1].end) {
			s.Errorf("tick %v of %s ran again after a success", tick.Time, job.Name)
		}
		missedAt, missed := s.history.logged(job.Name, tick.Time, "missed")
		// In a change, two schedules may share the tick, and give it up at different times.
		if missed && missedAt.Before(run.begin) && !s.had("outage step change", tick.Time, run.begin) {
			s.Errorf("tick %v of %s ran after it was called missed", tick.Time, job.Name)
		}
	}
}

// A manual run that succeeds after a tick has failed or was reported is that tick's last run.
func (s *simulation) checkRepair(job *crontab.Job, tick holdfast.Tick, attempts []*pastRun) {
	reportedAt, reported := s.history.logged(job.Name, tick.Time, "waiting unstarted")
	if len(attempts) > 0 && !attempts[0].end.IsZero() && (!reported || attempts[0].end.Before(reportedAt)) {
		reportedAt, reported = attempts[0].end, true
	}
	for _, manual := range s.history.runs {
		repairs := reported && manual.Manual && manual.succeeded && manual.Job.Name == job.Name && manual.begin.After(reportedAt)
		if repairs && len(attempts) > 0 && attempts[len(attempts)-1].begin.After(manual.begin) && !s.had("outage step", reportedAt, manual.begin) {
			s.Errorf("tick %v of %s ran again after its repair", tick.Time, job.Name)
		}
	}
}

// The failure of a tick's last attempt reaches the hook, and only once while the store is healthy.
func (s *simulation) checkFinalFailure(job *crontab.Job, tick holdfast.Tick, attempts []*pastRun) {
	if len(attempts) < job.Attempts() {
		return
	}
	last, reports := attempts[len(attempts)-1], 0
	for _, a := range s.history.alerts {
		if a.name == job.Name && a.Tick.Equal(tick.Time) && a.Attempt > 0 {
			reports++
		}
	}
	failed := !last.succeeded && !last.killed && !last.end.IsZero() && time.Since(last.end) > time.Minute
	if failed && reports == 0 && !s.had("kill", last.end, last.end.Add(time.Minute)) {
		s.Errorf("the failure of tick %v of %s has not reached the hook", tick.Time, job.Name)
	}
	if reports > 1 && !s.hadSince("outage loss", tick.Time) {
		s.Errorf("the failure of tick %v of %s was reported %d times", tick.Time, job.Name, reports)
	}
}

// The report of the gap before a manual run has no tick that has run, was paused or has another report.
func (s *simulation) checkManualGap(job *crontab.Job, tick time.Time, attempts []*pastRun) {
	reports, inGap := 0, false
	for _, a := range s.history.alerts {
		covers := !a.Tick.After(tick) && !a.lastTick().Before(tick)
		if a.name == job.Name && a.Outcome == alert.Missed && covers {
			reports++
			inGap = inGap || strings.Contains(a.Details, "a manual run has counted")
		}
	}
	_, paused := s.history.logged(job.Name, tick, "paused")
	repeated := reports > 1 && !s.hadSince("outage", tick) // A report in an outage leaves no trace.
	if inGap && (len(attempts) > 0 || paused || repeated) {
		s.Errorf("tick %v of %s was wrongly reported after a manual run", tick, job.Name)
	}
}
