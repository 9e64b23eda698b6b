package cron

import (
	"context"
	"errors"
	"slices"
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
	caughtUp   chan struct{}   // closed once its jobs' states are no longer needed as they were
	registered atomic.Bool     // they all have its digest
}

// A registrar keeps the states of a replica's jobs true. It looks at all of them when the group has
// news, and otherwise at one after each beat.
type registrar struct {
	*member
	running context.Context // the daemon's
	news    string          // that of the last complete pass
	checked *table          // likewise
	loaded  int             // how many entries of loading have been registered as the latest word
	loading *table
	turn    int // counts the single checks
}

func (r *registrar) round(ctx context.Context) {
	v := r.latestView()
	<-v.table.caughtUp
	stale := r.unregistered.Swap(false) || v.table != r.checked || v.news != r.news
	if !stale && !r.findsLoss(ctx, v) {
		return
	}
	fresh := v.table != r.checked
	r.news = "incomplete"
	done, refused := r.registerAll(ctx, v)
	if !done {
		return
	}
	r.checked, r.news = v.table, v.news
	if !refused && !v.table.registered.Swap(true) && v.group != nil {
		_ = r.beat(ctx, false)
	}
	r.review(ctx, v, fresh)
}

// findsLoss checks the next job in turn. That finds what the group does not announce, such as the
// change of an older client, and renews each registration long before it expires.
func (r *registrar) findsLoss(ctx context.Context, v view) bool {
	if len(v.table.entries) == 0 {
		return false
	}
	r.turn++
	missing, _ := r.register(ctx, v, v.table.entries[r.turn%len(v.table.entries)], false)
	return missing
}

// registerAll is not done after an outage, a reload or the end of ctx.
func (r *registrar) registerAll(ctx context.Context, v view) (done, refused bool) {
	if r.loading != v.table {
		r.loading, r.loaded = v.table, 0
	}
	for i, e := range v.table.entries {
		if r.table.Load() != v.table {
			return false, refused
		}
		_, err := r.register(ctx, v, e, i >= r.loaded)
		if ctx.Err() != nil || errors.Is(err, holdfast.ErrUnavailable) {
			return false, refused
		}
		r.loaded, refused = max(r.loaded, i+1), refused || err != nil
	}
	return true, refused
}

// register also reports whether the job was not registered at all.
func (r *registrar) register(ctx context.Context, v view, e *entry, loaded bool) (missing bool, err error) {
	job := e.job.Load()
	due := job.Schedule.Next(r.Now())
	if loaded && e.first.After(v.table.loadedAt) { // It is new, and its first tick may have come meanwhile.
		due = e.first
	}
	registration := record.Registration{
		Origin: record.Origin{Crontab: v.table.digest, File: r.File, Line: job.Line},
		Group:  r.Group, Schedule: job.Schedule.String(), Due: due, Next: job.Schedule.Next(due), Loaded: loaded,
	}
	state := new(holdfast.JobState)
	err = r.updateState(ctx, job.Name, func(s *record.JobState, now time.Time) {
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
func (r *registrar) review(ctx context.Context, v view, warn bool) {
	c, err := r.Client()
	if err != nil || r.running.Err() != nil {
		return
	}
	records, _ := c.Records(ctx) // The jobs do not need the right to list.
	records = slices.DeleteFunc(records, func(job holdfast.Record) bool {
		foreign := job.State != nil && job.State.Group != "" && job.State.Group != r.Group
		return foreign || !strings.HasPrefix(job.Name, r.Group+"/") || v.table.names[job.Name]
	})
	for _, job := range records {
		if job.Removed && v.group != nil {
			_ = r.updateState(ctx, job.Name, func(s *record.JobState, now time.Time) { s.NoteRemoval(v.group, now) })
		}
		if text := describeLeftover(job, v.table.previous[job.Name]); warn && text != "" {
			r.Log(output.Event{Event: "warning", Name: job.Name, Message: text})
		}
	}
}

// describeLeftover returns the warning for a job that is not in the crontab, or "".
func describeLeftover(job holdfast.Record, dropped bool) string {
	switch {
	case job.State.Paused() && (dropped || !job.Removed):
		return "this job is paused, but is not in the crontab; if its line was edited, that has made a new job, which is not paused"
	case job.Due.IsZero() || dropped: // It is removed once the other replicas have reloaded too.
		return ""
	}
	return "this job is not in the crontab, or has --each, and so can become overdue; once no replica has it, use " + resetCommand(job.Name)
}
