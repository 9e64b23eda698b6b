package roster

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/internal/record"
)

// A Load is a crontab that a replica has loaded.
type Load struct {
	Digest   string
	At       time.Time
	Jobs     int             // the number of all its jobs
	Shared   []Job           // those without --each
	CaughtUp <-chan struct{} // closed after the catch-up, which must see the old registrations
}

// A Job is one that the replicas share.
type Job struct {
	*crontab.Job
	First time.Time // its first tick after it was added
}

// catchUpTick returns the tick before First if that was within --catch-up at the load, or else the zero time.
func (j Job) catchUpTick(loaded time.Time) time.Time {
	if tick := j.Schedule.Tick(j.First).Previous; loaded.Sub(tick) < j.CatchUp {
		return tick
	}
	return time.Time{}
}

// A table is a load, and how far its registration has come.
type table struct {
	Load
	byName     map[string]*crontab.Job // the shared jobs
	previous   map[string]*crontab.Job // those of the preceding table
	registered atomic.Bool             // the states of all shared jobs have the digest

	// Only the registrar uses these.
	announced int             // how many shared jobs have been registered once
	passed    bool            // a pass over all shared jobs has been completed
	news      string          // the group's, at the latest of those passes
	warned    map[string]bool // the jobs outside the table that the log has named
}

// A registrar keeps the states of a replica's jobs true. It passes over all of them after a load and
// when the group has news, and otherwise checks one after each beat.
type registrar struct {
	*Member
	running context.Context // the daemon's
	checks  int             // of single jobs
}

func (r *registrar) round(ctx context.Context) {
	v := r.latestView()
	t := v.table
	<-t.CaughtUp
	if r.running.Err() != nil { // The last beat may be old, and would then miss the successor.
		v.group = nil
	}
	needed := r.passNeeded.Swap(false) || !t.passed || v.news != t.news
	if !needed && !r.findsLoss(ctx, v) {
		return
	}
	done, refused := r.registerAll(ctx, v)
	if !done {
		r.passNeeded.Store(true)
		return
	}
	first := !t.passed
	t.passed, t.news = true, v.news
	if !refused && !t.registered.Swap(true) && v.group != nil {
		_ = r.beat(ctx, false)
	}
	r.review(ctx, t, first)
}

// restoreBeforeStop notices a loss of data since the last round. A successor catches up only on a
// registered job.
func (r *registrar) restoreBeforeStop(ctx context.Context) {
	if v := (view{table: r.table.Load()}); v.table.passed && r.findsLoss(ctx, v) {
		r.registerAll(ctx, v)
	}
}

// findsLoss checks the next job in turn. That finds what the group does not announce, such as a
// loss of data, and renews each registration long before it expires.
func (r *registrar) findsLoss(ctx context.Context, v view) bool {
	if len(v.table.Shared) == 0 {
		return false
	}
	r.checks++
	missing, _ := r.register(ctx, v, v.table.Shared[r.checks%len(v.table.Shared)], false)
	return missing
}

// registerAll is not done after an outage, a reload or the end of ctx.
func (r *registrar) registerAll(ctx context.Context, v view) (done, refused bool) {
	for i, job := range v.table.Shared {
		if r.table.Load() != v.table {
			return false, refused
		}
		_, err := r.register(ctx, v, job, i >= v.table.announced)
		if ctx.Err() != nil || errors.Is(err, holdfast.ErrUnavailable) {
			return false, refused
		}
		v.table.announced = max(v.table.announced, i+1)
		refused = refused || err != nil
	}
	return true, refused
}

// register also reports whether the job was not registered at all.
func (r *registrar) register(ctx context.Context, v view, job Job, first bool) (missing bool, err error) {
	due := job.Schedule.Next(r.config.Now())
	isNew := first && job.First.After(v.table.At) && !r.RanBeforeEdit(job.Name, job.First)
	if isNew { // Its first tick may have come meanwhile.
		due = job.First
	}
	registration := record.Registration{
		Crontab: v.table.Digest, File: r.config.File, Line: job.Line,
		Group: r.config.Group, Schedule: job.Schedule.String(), Due: due, Next: job.Schedule.Next(due), First: first,
	}
	err = r.config.Store.UpdateState(ctx, job.Name, func(s *record.JobState, now time.Time) {
		missing = missing || s.Schedule == ""
		if isNew && !s.Removed.IsZero() { // Only then is the slow search for that tick needed.
			registration.CatchUp = job.catchUpTick(v.table.At)
		}
		s.Register(registration, v.group, now)
	})
	return missing && err == nil, err
}
