package cron

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/record"
)

// A table is the jobs of one load.
type table struct {
	digest     string
	jobs       int
	loadedAt   time.Time
	entries    []*entry        // those without --each
	names      map[string]bool // their names
	previous   map[string]bool // the names of the preceding table
	caughtUp   chan struct{}   // closed after the catch-up, which must see the old registrations
	registered atomic.Bool     // the states of all entries have the digest

	// Only the registrar uses these.
	announced int             // how many entries have been registered once
	passed    bool            // a pass over all entries has been completed
	news      string          // the group's, at the latest of those passes
	warned    map[string]bool // the jobs outside the table that the log has named
}

// A registrar keeps the states of a replica's jobs true. It passes over all of them after a load and
// when the group has news, and otherwise checks one after each beat.
type registrar struct {
	*member
	running context.Context // the daemon's
	checks  int             // of single jobs
}

func (r *registrar) round(ctx context.Context) {
	v := r.latestView()
	t := v.table
	<-t.caughtUp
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

// findsLoss checks the next job in turn. That finds what the group does not announce, such as the
// change of an older client, and renews each registration long before it expires.
func (r *registrar) findsLoss(ctx context.Context, v view) bool {
	if len(v.table.entries) == 0 {
		return false
	}
	r.checks++
	missing, _ := r.register(ctx, v, v.table.entries[r.checks%len(v.table.entries)], false)
	return missing
}

// registerAll is not done after an outage, a reload or the end of ctx.
func (r *registrar) registerAll(ctx context.Context, v view) (done, refused bool) {
	for i, e := range v.table.entries {
		if r.table.Load() != v.table {
			return false, refused
		}
		_, err := r.register(ctx, v, e, i >= v.table.announced)
		if ctx.Err() != nil || errors.Is(err, holdfast.ErrUnavailable) {
			return false, refused
		}
		v.table.announced = max(v.table.announced, i+1)
		refused = refused || err != nil
	}
	return true, refused
}

// register also reports whether the job was not registered at all.
func (r *registrar) register(ctx context.Context, v view, e *entry, first bool) (missing bool, err error) {
	job := e.job.Load()
	due := job.Schedule.Next(r.Now())
	if first && e.first.After(v.table.loadedAt) { // It is new, and its first tick may have come meanwhile.
		due = e.first
	}
	registration := record.Registration{
		Origin: record.Origin{Crontab: v.table.digest, File: r.File, Line: job.Line},
		Group:  r.Group, Schedule: job.Schedule.String(), Due: due, Next: job.Schedule.Next(due), First: first,
	}
	state := new(holdfast.JobState)
	err = r.store.UpdateState(ctx, job.Name, func(s *record.JobState, now time.Time) {
		missing = missing || s.Schedule == ""
		s.Register(registration, v.group, now)
		state.Pauses = nil
		for _, p := range s.Pauses {
			state.Pauses = append(state.Pauses, holdfast.Pause(p))
		}
	})
	if err == nil {
		r.notePauses(e, state)
	}
	return missing && err == nil, err
}

// review looks at the group's other jobs. It resets none, because older replicas may still have them.
func (r *registrar) review(ctx context.Context, t *table, first bool) {
	c, err := r.Client()
	if err != nil || r.running.Err() != nil {
		return
	}
	group := r.latestView().group
	records, _ := c.Records(ctx) // The jobs do not need the right to list.
	for _, job := range records {
		foreign := job.State != nil && job.State.Group != "" && job.State.Group != r.Group
		if foreign || !strings.HasPrefix(job.Name, r.Group+"/") || t.names[job.Name] {
			continue
		}
		if job.Removed && group != nil {
			_ = r.store.UpdateState(ctx, job.Name, func(s *record.JobState, now time.Time) { s.NoteRemoval(group, now) })
		}
		dropped, text := t.previous[job.Name], ""
		needsReview := (first || dropped) && !t.warned[job.Name]
		switch {
		case !needsReview:
		case job.State.Paused() && (dropped || !job.Removed):
			text = "this job is paused, but is not in the crontab; if its line was edited, that has made a new job, which is not paused"
		case job.Due.IsZero():
		case dropped && group.IsChanging(time.Now()): // It may be removed once the others have reloaded too.
		default:
			text = "this job is not in the crontab, or has --each, and so can become overdue; once no replica has it, use " + resetCommand(job.Name)
		}
		if text != "" {
			t.warned[job.Name] = true
			r.Log(output.Event{Event: "warning", Name: job.Name, Message: text})
		}
	}
}
