package view

import (
	"net/url"
	"slices"

	"github.com/holdfast-go/holdfast"
)

// A Change is what the visitor has just done to a lock.
type Change struct {
	Done    string // see the template "done"
	Revoked string // the fingerprint of the hold that was revoked
}

// ParseChange reads the parameters done and hold.
func ParseChange(v url.Values) Change { return Change{v.Get("done"), v.Get("hold")} }

// Notice returns the case of the template "done" that is true of the lock as it is now, or "".
func (l Lock) Notice() string {
	if l.Err != nil { // The page may be older than the change.
		return l.Done
	}
	switch l.Done {
	case "pause":
		return onlyIf(l.Job != nil && l.Job.State.Paused(), l.Done)
	case "resume":
		return onlyIf(l.Job != nil && !l.Job.State.Paused(), l.Done)
	case "open":
		return onlyIf(l.Kind() != "latch", l.Done)
	case "revoked", "notified", "unnotified":
		if !slices.ContainsFunc(l.Holds, func(h holdfast.Holder) bool { return h.Fingerprint == l.Revoked }) {
			return "ended"
		}
	}
	return l.Done
}

func onlyIf(condition bool, s string) string {
	if condition {
		return s
	}
	return ""
}
