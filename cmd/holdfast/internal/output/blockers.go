package output

import (
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// maxNamed is the number of a semaphore's holders that a message names.
const maxNamed = 3

// Blockers describes who keeps a run from acquiring a lock.
type Blockers struct {
	Holder   *Holder // the first holder or, if Reserved, the first waiter
	Kind     string  // the way in which Holder holds or wants the lock; empty if unknown
	Shared   int     // the number of readers, or of holders of permits
	Behind   bool    // the run could join the shared holds, but another waiter arrived first
	Reserved bool    // nobody holds the lock, but another client is next in the queue

	// These fields are for a semaphore.
	Usage  lockjson.Usage
	Wanted int    // the permits that the run asks for
	names  string // of the first holders
}

// HeldBy describes a lock that has the holders hs, of which there is at least one.
func HeldBy(hs ...holdfast.Holder) Blockers {
	b := Blockers{Holder: NewHolder(hs[0]), Kind: hs[0].Kind}
	if AllShared(hs) {
		b.Shared = len(hs)
	}
	if b.Kind == KindPermit {
		b.Usage, b.names = lockjson.UsageOf(hs), nameHolders(hs)
	}
	return b
}

// nameHolders returns a list such as "A, B, C and 2 more".
func nameHolders(hs []holdfast.Holder) string {
	var names []string
	for _, h := range hs[:min(len(hs), maxNamed)] {
		names = append(names, NewHolder(h).Identity())
	}
	if len(hs) > maxNamed {
		names = append(names, fmt.Sprintf("%d more", len(hs)-maxNamed))
	}
	last := len(names) - 1
	if last == 0 {
		return names[0]
	}
	return strings.Join(names[:last], ", ") + " and " + names[last]
}

// ReservedFor describes a free lock whose first waiter is w.
func ReservedFor(w holdfast.Waiter) Blockers {
	return Blockers{Holder: newWaiter(w), Kind: w.Kind, Reserved: true}
}

// countsPermits reports whether b is described by the permits in use.
func (b Blockers) countsPermits() bool { return b.Kind == KindPermit && !b.Reserved }

// Verb returns the word between "lock NAME" and the result of String or ForWaiter.
func (b Blockers) Verb() string {
	if b.countsPermits() {
		return "has"
	}
	return "is"
}

// String returns a phrase such as "held by ..." or "2 of 3 permits in use by ...".
func (b Blockers) String() string {
	h := b.Holder
	switch {
	case b.countsPermits():
		return b.permits()
	case b.Reserved:
		return "reserved for its first waiter, " + h.Identity()
	case h.Resting:
		return "reserved by its last holder's --at-least" + h.sinceSuffix()
	case b.Behind:
		return "reserved for a waiting writer and held by " + b.group() + h.Summary()
	}
	return "held by " + b.group() + h.Summary()
}

// permits describes a semaphore. If some permits are free, it says why they do not suffice.
func (b Blockers) permits() string {
	text := DescribeUsage(b.Usage) + " by " + b.names
	switch free := b.Usage.Limit - b.Usage.InUse; {
	case b.names == "":
		return "too few free permits"
	case b.Behind:
		return text + ", and earlier waiters come first"
	case 0 < free && free < b.Wanted:
		return fmt.Sprintf("%s, and this run needs %d", text, b.Wanted)
	}
	return text
}

// group introduces the first holder of a read-write lock.
func (b Blockers) group() string {
	switch {
	case b.Shared > 1:
		return Count(b.Shared, "reader") + ", including "
	case b.Shared == 1:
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
	if b.Holder.noTTL && !b.countsPermits() {
		return b.String() + " with no TTL"
	}
	return b.String()
}

// Same reports whether the events of b and other describe the same clients in the same state.
func (b Blockers) Same(other Blockers) bool {
	x, y := b.Holder, other.Holder
	b.Holder, b.names = other.Holder, other.names
	return b == other && x != nil && y != nil && x.Owner == y.Owner && x.Resting == y.Resting
}

// Event returns an event that describes b.
func (b Blockers) Event(event, name string) Event {
	e := Event{Event: event, Name: name, Holder: b.Holder, Kind: b.Kind, Reserved: b.Reserved}
	if b.Kind == KindPermit {
		e.Permits, e.Usage, e.Holders, e.WaitersAhead = b.Wanted, b.Usage, b.Shared, b.Behind
	} else {
		e.Readers, e.WriterWaiting = b.Shared, b.Behind
	}
	return e
}

// DescribeStayingOut says why a client does not take a lock that may look free.
func DescribeStayingOut(name string, until time.Time) string {
	return fmt.Sprintf("staying out of lock %q until %s, because the store lost its data and the last holder may still be working", name, until.Format(time.RFC3339))
}
