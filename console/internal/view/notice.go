package view

import (
	"net/url"
	"slices"
	"strconv"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console/internal/snapshot"
	"github.com/holdfast-go/holdfast/internal/jobbatch"
)

// A Change is what the visitor has just done to a lock.
type Change struct {
	Done    string // see the template "done"
	Revoked string // the fingerprint of the hold that was revoked
}

// Notice returns the case of the template "done" that is true of the lock as it is now, or "".
func (l Lock) Notice() string {
	switch {
	case !l.AllowRevoke: // The link cannot have come from this console.
		return ""
	case l.Err != nil: // The page may be older than the change.
		return l.Done
	}
	i := slices.IndexFunc(l.Holds, func(h holdfast.Holder) bool { return h.Fingerprint == l.Revoked })
	ended := l.Revoked != "" && i < 0
	switch l.Done {
	case "pause":
		return onlyIf(l.Job != nil && l.Job.State.Paused(), l.Done)
	case "resume":
		return onlyIf(l.Job != nil && !l.Job.State.Paused(), l.Done)
	case "open":
		return onlyIf(l.Kind() != "latch", l.Done)
	case "freed":
		return onlyIf(ended, l.Done)
	case "revoked", "notified", "unnotified":
		if i < 0 {
			return onlyIf(ended, "ended")
		}
		return onlyIf(l.Holds[i].Revoked, l.Done)
	}
	return ""
}

// A JobsNotice is what the visitor has just done to jobs. It is zero once that has been undone.
type JobsNotice struct {
	Done      string // the result of a batch
	Forgotten string // the name of a single job
}

// NewJobsNotice reads the parameters done, name and left. A batch has changed the jobs that match q,
// apart from as many as left says, which the visitor had not confirmed.
func NewJobsNotice(s *snapshot.Snapshot, q snapshot.JobQuery, v url.Values) JobsNotice {
	done, name := v.Get("done"), v.Get("name")
	if l := s.Find(name); done == "reset" && (l == nil || l.Job == nil) {
		return JobsNotice{Forgotten: name}
	}
	left, _ := strconv.Atoi(v.Get("left"))
	for _, action := range []jobbatch.Action{jobbatch.Pause, jobbatch.Resume, jobbatch.Forget} {
		if done == action.Done() && len(Changed(action, s.SearchJobs(q))) <= left {
			return JobsNotice{Done: done}
		}
	}
	return JobsNotice{}
}

func onlyIf(condition bool, s string) string {
	if condition {
		return s
	}
	return ""
}
