package snapshot

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
	"github.com/holdfast-go/holdfast/schedule"
)

// A Job is the record of a [holdfast.Once].
type Job struct {
	*admin.Record
	ReadAt time.Time
	Group  *timeline.Group // nil unless its replicas are known

	place int                                // the result of rank
	parse func() (*schedule.Schedule, error) // shared by the jobs with the same schedule
}

// indexJobs builds Jobs and Totals.Attention from Locks.
func (s *Snapshot) indexJobs() {
	parsers := make(map[string]func() (*schedule.Schedule, error))
	for _, l := range s.Locks {
		if l.Record == nil || l.Record.Kind != "once" {
			continue
		}
		text := l.Record.Schedule
		if parsers[text] == nil {
			parsers[text] = sync.OnceValues(func() (*schedule.Schedule, error) { return schedule.ParseIn(text, time.UTC) })
		}
		l.Job = &Job{Record: l.Record, ReadAt: s.ReadAt, parse: parsers[text]}
		l.Job.Group = timeline.GroupOf(*l.Record, s.CronGroups)
		l.Job.place = l.Job.rank()
		if s.Jobs = append(s.Jobs, l.Job); l.Job.NeedsAttention() {
			s.Totals.Attention++
		}
	}
	slices.SortFunc(s.Jobs, compareJobs)
}

// compareJobs puts problems first. A group's jobs follow their lines, because default names often
// differ only by a hash.
func compareJobs(a, b *Job) int {
	aGroup, aLine := a.origin()
	bGroup, bLine := b.origin()
	return cmp.Or(
		cmp.Compare(a.place, b.place),
		strings.Compare(aGroup, bGroup),
		cmp.Compare(aLine, bLine),
		strings.Compare(a.Name, b.Name),
	)
}

// origin returns the job's group and line. A job without a known line is a group of its own.
func (j *Job) origin() (group string, line int) {
	if j.State == nil || j.State.Line == 0 {
		return j.Name, 0
	}
	return j.State.Group, j.State.Line
}

// Timeline returns the runs, gaps and next ticks of the job.
func (j *Job) Timeline() timeline.Timeline {
	s, _ := j.parse() // a program may describe its ticks in any way
	return timeline.New(*j.Record, s, j.ReadAt)
}

// Current is [timeline.Current].
func (j *Job) Current() holdfast.RunInfo { return timeline.Current(*j.Record) }

// InCron reports whether the job belongs to a group of "holdfast cron". It is false for nil.
func (j *Job) InCron() bool { return j != nil && timeline.GroupName(*j.Record) != "" }

// NeedsAttention reports whether the job is overdue or has failed.
func (j *Job) NeedsAttention() bool { return j.Overdue || j.Failed }

// InState is [timeline.InState].
func (j *Job) InState(state string) bool { return timeline.InState(*j.Record, j.Group, state) }

// urgent are the states whose jobs come first, in that order.
var urgent = []string{"overdue", "failed", "paused", "waiting", "abandoned"}

func (j *Job) rank() int {
	if i := slices.IndexFunc(urgent, j.InState); i >= 0 {
		return i
	}
	if j.Removed {
		return len(urgent) + 1
	}
	return len(urgent)
}

// Abandoned returns the groups that have lost all their replicas.
func (s *Snapshot) Abandoned() []timeline.Group {
	return slices.DeleteFunc(slices.Clone(s.CronGroups), func(g timeline.Group) bool { return !g.Abandoned })
}

// A JobQuery selects jobs.
type JobQuery struct {
	Text  string // a part of the name, or a pattern
	State string // one of timeline.States, or empty
}

// ParseJobQuery reads the parameters q and state.
func ParseJobQuery(v url.Values) (JobQuery, error) {
	q := JobQuery{Text: v.Get("q"), State: v.Get("state")}
	return q, checkChoice("state", q.State, timeline.States)
}

// Values returns the parameters of the page for q.
func (q JobQuery) Values() url.Values {
	return Query{Text: q.Text, State: q.State, Sort: ByProblem}.Values()
}

// SearchJobs returns the jobs that match q.
func (s *Snapshot) SearchJobs(q JobQuery) (found []*Job) {
	m := newMatcher(q.Text)
	for _, j := range s.Jobs {
		if (q.State == "" || j.InState(q.State)) && m.name(j.Name) {
			found = append(found, j)
		}
	}
	return found
}

// GroupsOf returns the groups of the jobs, sorted by name.
func (s *Snapshot) GroupsOf(jobs []*Job) []timeline.Group {
	used := make(map[string]bool)
	for _, j := range jobs {
		used[timeline.GroupName(*j.Record)] = true
	}
	return slices.DeleteFunc(slices.Clone(s.CronGroups), func(g timeline.Group) bool { return !used[g.Name] })
}
