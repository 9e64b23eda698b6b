package snapshot

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
	"github.com/holdfast-go/holdfast/schedule"
)

// A Job is the record of a [holdfast.Once].
type Job struct {
	*holdfast.Record
	ReadAt time.Time

	// Failed is that of the Record, but also lasts while a client of v0.2.0 runs the job again.
	Failed bool

	parse func() (*schedule.Schedule, error) // shared by the jobs with the same schedule
}

// indexJobs builds Jobs and Totals.Attention from Locks. The snapshot before is the preceding one.
func (s *Snapshot) indexJobs(before *Snapshot) {
	parsers := make(map[string]func() (*schedule.Schedule, error))
	for _, l := range s.Locks {
		if l.Record == nil || l.Record.Kind != "once" {
			continue
		}
		text := l.Record.Schedule
		if parsers[text] == nil {
			parsers[text] = sync.OnceValues(func() (*schedule.Schedule, error) { return schedule.ParseIn(text, time.UTC) })
		}
		l.Job = &Job{Record: l.Record, ReadAt: s.ReadAt, Failed: hasFailed(l.Record, before), parse: parsers[text]}
		if s.Jobs = append(s.Jobs, l.Job); l.Job.NeedsAttention() {
			s.Totals.Attention++
		}
	}
	slices.SortFunc(s.Jobs, func(a, b *Job) int {
		return cmp.Or(cmp.Compare(b.urgency(), a.urgency()), strings.Compare(a.Name, b.Name))
	})
}

func hasFailed(r *holdfast.Record, before *Snapshot) bool {
	// Clients of v0.2.0 know no ticks, and erase the earlier runs.
	if run := r.LastRun; !r.Failed && run.Outcome == holdfast.RunInProgress && run.Tick.IsZero() && len(r.Runs()) == 1 {
		l := before.Find(r.Name)
		return l != nil && l.Job != nil && l.Job.Failed
	}
	return r.Failed
}

func (j *Job) timeline() timeline.Timeline {
	s, _ := j.parse() // a program may describe its ticks in any way
	return timeline.New(*j.Record, s, j.ReadAt)
}

// NextTick is [timeline.Timeline.NextTick].
func (j *Job) NextTick() time.Time { return j.timeline().NextTick() }

// NextTicks is [timeline.Timeline.NextTicks].
func (j *Job) NextTicks() []time.Time { return j.timeline().NextTicks() }

// Events is [timeline.Timeline.Events].
func (j *Job) Events() []timeline.Event { return j.timeline().Events() }

// Current is [timeline.Current].
func (j *Job) Current() holdfast.RunInfo { return timeline.Current(*j.Record) }

// NeedsAttention reports whether the job is overdue or has failed.
func (j *Job) NeedsAttention() bool { return j.Overdue || j.Failed }

func (j *Job) urgency() int {
	switch {
	case j.Overdue:
		return 3
	case j.Failed:
		return 2
	case j.State.Paused():
		return 1
	}
	return 0
}

// SearchJobs returns the jobs that match text, as in [Reader.Search].
func (s *Snapshot) SearchJobs(text string) (found []*Job) {
	m := newMatcher(text)
	for _, j := range s.Jobs {
		if m.lock(s.Find(j.Name)) {
			found = append(found, j)
		}
	}
	return found
}
