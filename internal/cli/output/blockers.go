package output

import (
	"fmt"
	"slices"

	"github.com/holdfast-go/holdfast"
)

// Blockers describes who keeps a run from acquiring a lock.
type Blockers struct {
	Holder        *Holder // the first holder or, if Reserved, the first waiter
	Kind          string  // the way in which Holder holds or wants the lock; empty if unknown
	Readers       int     // the number of readers that hold the lock
	WriterWaiting bool    // the run could join the readers, but a writer arrived first
	Reserved      bool    // nobody holds the lock, but another client is next in the queue
}

// HeldBy describes a lock that has the holders hs, of which there is at least one.
func HeldBy(hs ...holdfast.Holder) Blockers {
	b := Blockers{Holder: NewHolder(hs[0]), Kind: hs[0].Kind}
	if AllReaders(hs) {
		b.Readers = len(hs)
	}
	return b
}

// ReservedFor describes a free lock whose first waiter is w.
func ReservedFor(w holdfast.Waiter) Blockers {
	return Blockers{Holder: newWaiter(w).Client, Kind: w.Kind, Reserved: true}
}

// AllReaders reports whether hs has holds, and all of them are shared.
func AllReaders(hs []holdfast.Holder) bool {
	return len(hs) > 0 && !slices.ContainsFunc(hs, func(h holdfast.Holder) bool { return h.Kind != KindRead })
}

// String returns a phrase that completes "lock NAME is ...".
func (b Blockers) String() string {
	h := b.Holder
	switch {
	case b.Reserved:
		return "reserved for its first waiter, " + h.Identity()
	case h.Resting:
		return "reserved by its last holder's --at-least" + h.sinceSuffix()
	case b.WriterWaiting:
		return "reserved for a waiting writer and held by " + b.group() + h.Summary()
	}
	return "held by " + b.group() + h.Summary()
}

// group introduces the first holder of a read-write lock.
func (b Blockers) group() string {
	switch {
	case b.Readers > 1:
		return CountReaders(b.Readers) + ", including "
	case b.Readers == 1:
		return "1 reader, "
	case b.Kind == KindRead:
		return "a reader, "
	case b.Kind == KindWrite:
		return "a writer, "
	}
	return ""
}

// ForWaiter is like String, but also warns if the hold never expires.
func (b Blockers) ForWaiter() string {
	if b.Holder.noTTL {
		return b.String() + " with no TTL"
	}
	return b.String()
}

// Same reports whether b and other describe the same clients in the same state.
func (b Blockers) Same(other Blockers) bool {
	x, y := b.Holder, other.Holder
	b.Holder, other.Holder = nil, nil
	return b == other && x != nil && y != nil && x.Owner == y.Owner && x.Resting == y.Resting
}

// Event returns an event that describes b.
func (b Blockers) Event(event, name string) Event {
	return Event{
		Event: event, Name: name, Holder: b.Holder,
		Kind: b.Kind, Readers: b.Readers, WriterWaiting: b.WriterWaiting, Reserved: b.Reserved,
	}
}

// CountReaders returns "1 reader", "2 readers" and so on.
func CountReaders(n int) string {
	if n == 1 {
		return "1 reader"
	}
	return fmt.Sprintf("%d readers", n)
}
