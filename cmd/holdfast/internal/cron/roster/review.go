package roster

import (
	"context"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/record"
)

// review corrects and reports what only the list of the group's jobs shows.
func (r *registrar) review(ctx context.Context, t *table, first bool) {
	if r.running.Err() != nil {
		return
	}
	group := r.latestView().group
	records, _ := r.config.Store.List(ctx) // The jobs do not need the right to list.
	for _, job := range records {
		foreign := job.State != nil && job.State.Group != "" && job.State.Group != r.config.Group
		switch own := t.byName[job.Name]; {
		case foreign || !strings.HasPrefix(job.Name, r.config.Group+"/"):
		case own == nil:
			r.reviewOther(ctx, t, group, job, first)
		case job.LastRun.Schedule != own.Schedule.String() && !job.LastRun.Tick.IsZero():
			r.restateSchedule(ctx, t, group, own, job.LastRun)
		}
	}
}

// restateSchedule makes a job due by its registered schedule again. The last tick has run by another
// one, on a replica that has since left or reloaded.
func (r *registrar) restateSchedule(ctx context.Context, t *table, group *record.GroupState, job *crontab.Job, last holdfast.RunInfo) {
	if last.Tick.After(r.config.Now()) { // A clock that was ahead must not move the due tick.
		return
	}
	_ = r.config.Store.UpdateState(ctx, job.Name, func(s *record.JobState, now time.Time) {
		agreed := s.Origin.Crontab == t.Digest && group.AgreesOn(s, now)
		if agreed && !last.Started.Before(s.Since) {
			due := clock.Later(job.Schedule.Next(last.Tick), s.Due)
			s.SetDue(due, job.Schedule.Next(due), now)
		}
	})
}

// reviewOther looks at a job that this replica lacks. It forgets none, because other replicas may still have it.
func (r *registrar) reviewOther(ctx context.Context, t *table, group *record.GroupState, job admin.Record, first bool) {
	canRemove := job.Removed && group != nil
	justRemoved := canRemove && r.noteRemoval(ctx, job.Name, group)
	dropped, text := t.previous[job.Name] != nil, ""
	needsReview := (first || dropped || justRemoved) && !t.warned[job.Name]
	switch {
	case !needsReview:
	case justRemoved && !dropped: // The daemon has named those that its reload has dropped.
		text = "this job is not in the crontab of any replica, so it counts as removed and raises no alarm"
	case job.Due.IsZero():
	case dropped && group.IsChanging(time.Now()): // It may be removed once the others have reloaded too.
	default:
		text = "this job is not in the crontab, or has --each, and so can become overdue; once no replica has it, use " + ForgetCommand(job.Name)
	}
	if text != "" {
		t.warned[job.Name] = true
		r.config.Log(output.Event{Event: "warning", Name: job.Name, Message: text})
	}
}

// noteRemoval reports whether this replica is the first to record that the job was removed.
func (r *registrar) noteRemoval(ctx context.Context, name string, group *record.GroupState) (first bool) {
	err := r.config.Store.UpdateState(ctx, name, func(s *record.JobState, now time.Time) {
		first = s.NoteRemoval(group, now) || first // A write whose reply was lost is repeated.
	})
	return first && err == nil
}

// ForgetCommand returns the command that erases the records of a job.
func ForgetCommand(name string) string { return "holdfast jobs --forget " + argtext.NameOperand(name) }
