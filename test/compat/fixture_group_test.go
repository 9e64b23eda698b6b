//go:build linux || darwin || freebsd

package compat

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/jobrequest"
	"github.com/holdfast-go/holdfast/internal/record"
)

// Since v0.6.0, the fixtures have two groups of holdfast cron.
const (
	stoppedGroup = "shop"  // its replicas have stopped
	liveGroup    = "depot" // its replica has reloaded the crontab

	removedJob  = liveGroup + "/removed"  // has left the crontab in that reload
	waitingJob  = liveGroup + "/waiting"  // its second attempt waits for the lock
	repairedJob = liveGroup + "/repaired" // a manual run has counted for its tick

	requestedJob = liveGroup + "/requested" // since v0.10.0; has run twice on request, and failed the second time
)

// Since v0.7.0, they have a third group. Its replica is live, has only a job with --each left, and
// has then refused a reload.
const (
	emptiedGroup = "mill"

	orphanedJob = emptiedGroup + "/orphaned"
	returnedJob = emptiedGroup + "/returned" // was removed and came back, before it too became an orphan
)

// A listedReplica is what jobs --replicas prints about one daemon.
type listedReplica struct {
	State, Host, Version, Digest string
	PID, Jobs                    int
	Started, Seen                time.Time
	ReloadRefused                bool `json:"reload_refused,omitempty"`
}

type listedOrigin struct {
	Group, File string
	Line        int
}

// A listedRequest is what jobs --run prints. Since v0.10.0, the fixtures have two for requestedJob.
type listedRequest struct {
	ID, By, State, Host string
	PID, Code           int
	Details, Output     string `json:",omitempty"`
}

// checkRequests checks that c finds the requests and their notices, and that the release's
// replica counts as one that takes requests. That replica must be live.
func checkRequests(t *testing.T, c *holdfast.Client, requests []listedRequest) {
	must(t, jobrequest.Check(t.Context(), c, requestedJob))
	s, err := admin.Of(c).JobRecords(liveGroup)
	must(t, err)
	inbox, err := s.GetInbox(t.Context(), liveGroup)
	must(t, err)
	notices := inbox.Notices
	if len(requests) == 0 || len(notices) != len(requests) {
		t.Fatalf("the inbox has %+v, want a notice for each of %+v", notices, requests)
	}
	for _, want := range requests {
		r, err := jobrequest.Look(t.Context(), c, requestedJob, want.ID)
		must(t, err)
		got := listedRequest{r.ID, r.By, string(r.State), r.Host, r.PID, r.Code, r.Details, r.Output}
		if got != want || !slices.Contains(notices, record.Notice{Job: requestedJob, ID: want.ID}) {
			t.Errorf("got the request %+v and the notices %+v, want %+v", got, notices, want)
		}
	}
}

// checkGroups checks that c sees the replicas as the release did, and what they say about their jobs.
func checkGroups(t *testing.T, c *holdfast.Client, f fixture) {
	read := func(name string) admin.Record {
		r, err := admin.Of(c).Record(t.Context(), name)
		must(t, err)
		return r
	}
	for name, job := range f.States {
		got, want := read(name).Replicas(), f.Replicas[job.Cron.Group]
		if len(got) == 0 || !slices.EqualFunc(got, want, sameReplica) {
			t.Errorf("the replicas of %s are %+v, want %+v", name, got, want)
		}
	}
	checkCrontabs(t, c, f)
	if f.version.has(v070) {
		checkReturn(t, c)
	}

	resumeGroups(t, c, f)
	for name, want := range f.States {
		r := read(name)
		checkSame(t, "the origin of "+name, []listedOrigin{{r.State.Group, r.State.File, r.State.Line}}, []listedOrigin{want.Cron})
		if r.Removed != want.Removed || !sameWait(r.Waiting, want.Waiting) {
			t.Errorf("%s: Removed = %v and Waiting = %+v, want %v and %+v", name, r.Removed, r.Waiting, want.Removed, want.Waiting)
		}
		if f.version.has(v070) && r.Orphaned != want.Orphaned {
			t.Errorf("%s: Orphaned = %v, want %v", name, r.Orphaned, want.Orphaned)
		}
	}
}

func sameReplica(r admin.Replica, l listedReplica) bool {
	return r.Host == l.Host && r.PID == l.PID && r.Version == l.Version && r.Jobs == l.Jobs && r.Crontab == l.Digest &&
		r.Stopped == (l.State == "stopped") && sameTime(r.Started, l.Started) && sameTime(r.Seen, l.Seen) &&
		r.Refused == l.ReloadRefused
}

func sameWait(a, b record.Wait) bool {
	return a.Tick.Equal(b.Tick) && sameTime(a.Since, b.Since) && a.Host == b.Host && a.Reason == b.Reason
}

// checkCrontabs checks the evidence for removals, which no command prints.
func checkCrontabs(t *testing.T, c *holdfast.Client, f fixture) {
	s, err := admin.Of(c).JobRecords(liveGroup)
	must(t, err)
	for _, name := range []string{stoppedGroup, liveGroup} {
		g, err := s.GetGroup(t.Context(), name)
		must(t, err)
		if g == nil || len(g.Crontabs) != 2 || g.Changes == 0 {
			t.Fatalf("group %s is %+v, want two crontabs and a count of changes", name, g)
		}
		last, earlier := g.Crontabs[0], g.Crontabs[1]
		left := map[string]time.Time{liveGroup: earlier.Dropped, stoppedGroup: earlier.Stopped}[name]
		if last.Digest != f.Replicas[name][0].Digest || last.Loaded.IsZero() || left.IsZero() {
			t.Errorf("the crontabs of %s are %+v, want that of its replica and one that was given up", name, g.Crontabs)
		}
	}
	job, err := s.GetJob(t.Context(), waitingJob, 0)
	must(t, err)
	if digest := f.Replicas[liveGroup][0].Digest; job.Origin.Crontab != digest || !slices.Contains(job.Crontabs, digest) {
		t.Errorf("the state of %s is %+v, want one with the crontab %s", waitingJob, job, digest)
	}
}

// checkReturn checks the first tick after a job's return, which no command prints.
func checkReturn(t *testing.T, c *holdfast.Client) {
	s, err := admin.Of(c).JobRecords(emptiedGroup)
	must(t, err)
	job, err := s.GetJob(t.Context(), returnedJob, 0)
	must(t, err)
	if job.Returned.IsZero() || !job.Returned.Equal(job.Due) {
		t.Errorf("the state of %s is %+v, want one that has returned for its due tick", returnedJob, job)
	}
}

// resumeGroups keeps the live replicas live, and the tick of waitingJob waiting. It adds to the stored times,
// so a time that c cannot read stays in the past.
func resumeGroups(t *testing.T, c *holdfast.Client, f fixture) {
	s, err := admin.Of(c).JobRecords(liveGroup)
	must(t, err)
	shift := f.age() + ticketLife
	for name := range f.Replicas {
		if name == stoppedGroup {
			continue
		}
		// A sign of life that is further ahead would not count.
		ahead := time.Since(f.Replicas[name][0].Seen) + record.MaxSilence*3/4
		must(t, s.UpdateGroup(t.Context(), name, func(g *record.GroupState, _ time.Time) bool {
			for i, r := range g.Replicas {
				g.Replicas[i].Seen = r.Seen.Add(ahead)
			}
			return true
		}))
	}
	must(t, s.UpdateJob(t.Context(), waitingJob, 0, func(job *record.JobState, _ time.Time) { job.Wait.Until = job.Wait.Until.Add(shift) }))
}
