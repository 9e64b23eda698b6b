package snapshot

import (
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
)

// A Lock is everything that the store has under one name.
type Lock struct {
	Name       string
	Holds      []holdfast.Holder
	Record     *admin.Record // nil unless the name has a leader, a last run or a closed latch
	Job        *Job          // nil unless Record is that of a job
	Group      *Group        // nil unless the holds are those of a group's workers
	ReadAt     time.Time
	Deadlocked bool

	Since        time.Time // of the oldest hold; zero if unknown
	Until        time.Time // of the last hold to expire; zero if one has no expiry
	Waiters      int       // -1 if unknown
	InUse, Limit int       // the permits of a semaphore

	Queue         []holdfast.Waiter
	queueRead     bool
	LongWaitSince time.Time // the start of the longest wait in Queue, if that is a problem
	BlockingSince time.Time // since when one hold has kept callers waiting, if that is a problem
	BlockingUntil time.Time // when the last of them was seen; ReadAt if one still waits
}

func newLock(name string, holds []holdfast.Holder, record *admin.Record, readAt time.Time) *Lock {
	l := &Lock{Name: name, Holds: holds, Record: record, ReadAt: readAt, Waiters: -1}
	for i, h := range holds {
		if !h.Since.IsZero() && (l.Since.IsZero() || h.Since.Before(l.Since)) {
			l.Since = h.Since
		}
		if i == 0 || h.Until.IsZero() || !l.Until.IsZero() && h.Until.After(l.Until) {
			l.Until = h.Until
		}
		l.Waiters = max(l.Waiters, h.Waiters)
		l.InUse, l.Limit = l.InUse+h.Permits, max(l.Limit, h.Limit)
	}
	return l
}

// HeldForRecord reports whether the lock is held by the leader or the run of its record.
func (l *Lock) HeldForRecord() bool {
	return l.Record != nil && len(l.Holds) > 0 && timeline.HasToken(*l.Record, l.Holds[0].Token)
}

// Kind returns the kind of the record or else of the holds, or "" if there is neither.
func (l *Lock) Kind() string {
	switch {
	case l.HeldForRecord(), len(l.Holds) == 0 && l.Record != nil:
		return l.Record.Kind
	case len(l.Holds) > 0:
		return l.Holds[0].Kind
	}
	return ""
}

// MayHaveWaiters reports whether the lock is held, and is not known to be without waiters.
func (l *Lock) MayHaveWaiters() bool { return len(l.Holds) > 0 && l.Waiters != 0 }

// SilentSince returns the last renewal of the holder that has been silent longest, or zero if none is.
func (l *Lock) SilentSince() (since time.Time) {
	for _, h := range l.Holds {
		if !h.SilentSince.IsZero() && (since.IsZero() || h.SilentSince.Before(since)) {
			since = h.SilentSince
		}
	}
	return since
}

// Hold returns the hold with the given fingerprint and token.
func (l *Lock) Hold(fingerprint string, token int64) (holdfast.Holder, bool) {
	for _, h := range l.Holds {
		if h.Fingerprint == fingerprint && h.Token == token {
			return h, true
		}
	}
	return holdfast.Holder{}, false
}
