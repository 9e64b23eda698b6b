// Package fakereplica writes what a replica of "holdfast cron" records, for the tests of what shows it.
package fakereplica

import (
	"crypto/sha256"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/schedule"
)

// A Replica runs no job, and gives a sign of life only when it is told to. Its methods fail the
// test on an error.
type Replica struct {
	Schedule *schedule.Schedule // of the jobs that it loads; hourly at first

	t     testing.TB
	store *record.Store
	group string
	self  record.Replica
}

// New returns a replica that has not loaded a crontab yet.
func New(t testing.TB, c *holdfast.Client, group, host string) *Replica {
	store, err := admin.Of(c).JobRecords(group)
	r := &Replica{
		Schedule: schedule.MustParse("CRON_TZ=UTC @hourly"), t: t, store: store, group: group,
		self: record.Replica{ID: host, Host: host, PID: 7, Version: "v0.6.0", Started: time.Now()},
	}
	r.check(err)
	return r
}

// Load gives the replica a crontab with a line for each job. The names lack the group.
func (r *Replica) Load(jobs ...string) *Replica {
	r.self.Crontab, r.self.Jobs = fmt.Sprintf("%.4x", sha256.Sum256(fmt.Append(nil, jobs))), len(jobs)
	r.Beat()
	due := r.Schedule.Tick(r.Schedule.Next(time.Now()))
	for i, name := range jobs {
		r.update(name, func(s *record.JobState, now time.Time) {
			s.Register(record.Registration{
				Crontab: r.self.Crontab, File: "/etc/crontab", Line: i + 1,
				Group: r.group, Schedule: due.Schedule, Due: due.Time, Next: due.Next, First: true,
			}, nil, now)
		})
	}
	return r
}

// Beat gives a sign of life.
func (r *Replica) Beat() {
	r.check(r.store.UpdateGroup(r.t.Context(), r.group, func(g *record.GroupState, now time.Time) bool { return g.Beat(r.self, now) }))
}

// SetRefused says whether the replica has refused a reload.
func (r *Replica) SetRefused(refused bool) {
	r.self.Refused = refused
	r.Beat()
}

// Stop ends the replica in order.
func (r *Replica) Stop() {
	r.self.Stopped = true
	r.Beat()
}

// Wait records that the job's current tick cannot start.
func (r *Replica) Wait(job, reason string) {
	tick := r.Schedule.Tick(time.Now())
	r.update(job, func(s *record.JobState, now time.Time) {
		s.NoteWait(record.Wait{Tick: tick.Time, Since: now, Until: tick.Next, Host: r.self.Host, Reason: reason}, now)
	})
}

func (r *Replica) update(job string, change func(*record.JobState, time.Time)) {
	r.check(r.store.UpdateJob(r.t.Context(), r.group+"/"+job, 0, change))
}

func (r *Replica) check(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}
