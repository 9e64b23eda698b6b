// Package snapshot reads a store on behalf of all visitors of a console, so that the load on
// the store does not depend on their number.
package snapshot

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
)

// A Snapshot is the state of the store at one time. It is shared, and must not be modified.
type Snapshot struct {
	ReadAt time.Time // zero if no read has succeeded
	Err    error     // if not nil, the other fields are those of the last successful read

	Locks      []*Lock          // sorted by name
	Jobs       []*Job           // by urgency, and then by name
	CronGroups []timeline.Group // sorted by name
	Groups     []*Group         // sorted by name
	Omitted    int              // as in admin.Listing
	Failures   []error          // as in admin.Listing
	Deadlocks  []holdfast.Deadlock
	Totals     Totals

	Trend        []Sample // the oldest first; it includes the reads that failed
	UnreadQueues int      // the locks with waiters whose Queue is missing

	RecordsErr   error // why leaders, runs and latches are missing
	DeadlocksErr error // why Deadlocks is missing
}

// Totals summarize the held locks and the jobs.
type Totals struct {
	Held    int
	Holders int
	ByKind  map[string]int // by holdfast.Holder.Kind

	Waiters   int // as far as they are known
	Uncounted int // the locks whose waiters are unknown

	// These leave out leaders and minimum holds, and may be nil.
	Oldest         *Lock // the lock that has been held longest
	OldestBlocking *Lock // the same among the locks that have waiters, or may have

	Problems  int // the locks that have one
	Attention int // the jobs that need attention
}

// Find returns the lock with the given name, or nil if it is not listed.
func (s *Snapshot) Find(name string) *Lock {
	i, ok := slices.BinarySearchFunc(s.Locks, name, func(l *Lock, name string) int { return strings.Compare(l.Name, name) })
	if !ok {
		return nil
	}
	return s.Locks[i]
}

// HoldOf returns the hold with which m is in its deadlock, or nil if that is not listed.
func (s *Snapshot) HoldOf(m holdfast.DeadlockMember) *holdfast.Holder {
	if l := s.Find(m.Holds); l != nil {
		for i, h := range l.Holds {
			if h.Fingerprint == m.Fingerprint {
				return &l.Holds[i]
			}
		}
	}
	return nil
}

// A Count is a total that may be incomplete.
type Count struct {
	N       int
	Partial bool // there may be more
}

// Unknown reports whether c says nothing.
func (c Count) Unknown() bool { return c.Partial && c.N == 0 }

// Held returns the number of held locks.
func (s *Snapshot) Held() Count { return Count{s.Totals.Held, s.Omitted > 0 || len(s.Failures) > 0} }

// Waiters returns the number of waiters.
func (s *Snapshot) Waiters() Count {
	return Count{s.Totals.Waiters, s.Held().Partial || s.Totals.Uncounted > 0}
}

// Problems returns the number of locks that have a problem of a kind that the store can show.
func (s *Snapshot) Problems() Count {
	deadlocksFailed := s.DeadlocksErr != nil && !errors.Is(s.DeadlocksErr, holdfast.ErrRefused)
	return Count{s.Totals.Problems, s.Held().Partial || s.UnreadQueues > 0 || s.RecordsErr != nil || deadlocksFailed}
}

// index builds Locks. The holders are sorted by name.
func (s *Snapshot) index(holders []holdfast.Holder, records []admin.Record) {
	recordOf := make(map[string]*admin.Record, len(records))
	for i, r := range records {
		recordOf[r.Name] = &records[i]
	}
	for len(holders) > 0 {
		name, n := holders[0].Name, 1
		for n < len(holders) && holders[n].Name == name {
			n++
		}
		s.Locks = append(s.Locks, newLock(name, holders[:n:n], recordOf[name], s.ReadAt))
		delete(recordOf, name)
		holders = holders[n:]
	}
	for name, r := range recordOf {
		s.Locks = append(s.Locks, newLock(name, nil, r, s.ReadAt))
	}
	slices.SortFunc(s.Locks, byName)

	for _, d := range s.Deadlocks {
		for _, m := range d.Members {
			if l := s.Find(m.Holds); l != nil {
				l.Deadlocked = true
			}
		}
	}
}

// sum builds Totals.
func (s *Snapshot) sum() {
	s.Totals.ByKind = make(map[string]int)
	for _, l := range s.Locks {
		s.Totals.add(l)
	}
}

func (t *Totals) add(l *Lock) {
	if l.HasProblem() {
		t.Problems++
	}
	if len(l.Holds) == 0 {
		return
	}
	if l.Waiters < 0 {
		t.Uncounted++
	} else {
		t.Waiters += l.Waiters
	}
	if l.Holds[0].Resting { // nobody works under it
		return
	}
	t.Held++
	t.Holders += len(l.Holds)
	t.ByKind[l.Holds[0].Kind]++
	if l.Since.IsZero() || l.Kind() == "election" {
		return
	}
	t.Oldest = older(t.Oldest, l)
	if l.Waiters != 0 {
		t.OldestBlocking = older(t.OldestBlocking, l)
	}
}

func older(oldest, l *Lock) *Lock {
	if oldest == nil || l.Since.Before(oldest.Since) {
		return l
	}
	return oldest
}
