package view

import (
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/console/internal/snapshot"
	"github.com/holdfast-go/holdfast/internal/count"
	"github.com/holdfast-go/holdfast/internal/jobbatch"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
)

// Jobs is the content of the template "jobs".
type Jobs struct {
	Query   snapshot.JobQuery
	Jobs    []*snapshot.Job  // those on this page
	Groups  []timeline.Group // theirs
	Pager   Pager
	Actions []BatchLink // for the jobs on all pages
	Notice  JobsNotice
}

// A BatchLink leads to the confirmation of an action.
type BatchLink struct {
	Action     jobbatch.Action
	Title, URL string
}

// NewJobs returns the given page of the jobs that match q, or else the last page.
func NewJobs(s *snapshot.Snapshot, q snapshot.JobQuery, page int, allowRevoke bool) Jobs {
	j, found := Jobs{Query: q}, s.SearchJobs(q)
	j.Jobs, j.Pager = paginate(found, page, "job", q.Values())
	j.Groups = s.GroupsOf(j.Jobs)
	if !allowRevoke {
		return j
	}
	actions := []jobbatch.Action{jobbatch.Pause, jobbatch.Resume}
	if q != (snapshot.JobQuery{}) { // Hardly anybody means to forget all jobs.
		actions = append(actions, jobbatch.Forget)
	}
	for _, action := range actions {
		if n := len(Changed(action, found)); n > 0 {
			link := url.URL{Path: string(action) + "-jobs", RawQuery: q.Values().Encode()}
			j.Actions = append(j.Actions, BatchLink{action, BatchTitle(action, n), link.String()})
		}
	}
	return j
}

// States returns the choices of the filter by state.
func (Jobs) States() []string { return timeline.States }

// FirstGroups returns the groups that fit on a line above the jobs.
func (j Jobs) FirstGroups() []timeline.Group { return j.Groups[:min(len(j.Groups), 4)] }

// Changed returns the jobs that the action would change.
func Changed(action jobbatch.Action, jobs []*snapshot.Job) []*snapshot.Job {
	return slices.DeleteFunc(slices.Clone(jobs), func(j *snapshot.Job) bool { return !action.Changes(*j.Record) })
}

// BatchTitle returns words such as "Pause 3 jobs".
func BatchTitle(action jobbatch.Action, n int) string {
	return strings.ToUpper(string(action[:1])) + string(action[1:]) + " " + countOf(n, "job")
}

// A Batch is the content of the template "batch": a confirmation, or the outcome of a batch that was
// not a complete success.
type Batch struct {
	Action jobbatch.Action
	Query  snapshot.JobQuery
	Jobs   []*snapshot.Job // those to confirm

	Done     int
	Failures []BatchFailure
	Untried  []jobbatch.Target

	Targets string // Jobs or Untried, for the form
}

// A BatchFailure says why a job was not changed, or why that is uncertain.
type BatchFailure struct {
	Name string
	Err  error
}

// InUse counts the jobs that have not been removed.
func (b Batch) InUse() int {
	return count.Func(b.Jobs, func(j *snapshot.Job) bool { return !j.Removed })
}

// replicas is the input of the template "replicas".
type replicas struct {
	timeline.Group
	ReadAt time.Time
}

func newReplicas(g timeline.Group, readAt time.Time) *replicas { return &replicas{g, readAt} }
