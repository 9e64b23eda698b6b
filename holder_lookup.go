package holdfast

import (
	"slices"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/internal/task"
)

// A store's refusal has only an owner ID, so naming the holder in the error of a wait takes a
// lookup. That starts shortly before the wait ends, because callers rely on their deadlines.
const (
	// An early lookup has time for a slow store, and a late one finds a holder that is new. Each
	// starts this long before the end of a wait, but not in its first half.
	earlyLead = 2 * time.Second
	lateLead  = 500 * time.Millisecond

	lookupGrace = 100 * time.Millisecond // how long a lookup may delay the error of a call with Wait
	lookupReuse = 250 * time.Millisecond // for this long, a lookup serves all waiters of its lock

	lookupFresh = time.Second // after that, a lookup identifies clients but no longer their holds

	// maxLookups limits the lookups that are in flight or began within lookupMemory, so that
	// timeouts add little to the load on a store that may be causing them.
	maxLookups   = 32
	lookupMemory = 4 * time.Second
)

// holderLookups has a client's recent lookups. The zero value is ready for use.
type holderLookups struct {
	mu     sync.Mutex
	recent []*holderLookup // oldest first; it is replaced and never changed
}

// A holderLookup reads the holders of one lock.
type holderLookup struct {
	name  string
	began time.Time
	done  chan struct{} // closed when the fields below are set; they are empty after an error

	holds   []driver.Holding
	holders []Holder // one for each of holds, with the callers in place of agents
}

// start passes a new lookup to run, unless one is recent or in flight. It returns that lookup, or nil
// if there are too many or run reports false.
func (ls *holderLookups) start(name string, run func(*holderLookup) bool) *holderLookup {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	var kept []*holderLookup
	for _, l := range ls.recent {
		age, inFlight := time.Since(l.began), !task.IsClosed(l.done)
		if l.name == name && (inFlight || age < lookupReuse) {
			return l
		}
		if inFlight || age < lookupMemory {
			kept = append(kept, l)
		}
	}
	if len(kept) >= maxLookups {
		return nil
	}
	l := &holderLookup{name: name, began: time.Now(), done: make(chan struct{})}
	if !run(l) {
		return nil
	}
	ls.recent = append(kept, l)
	return l
}

// describe copies what the finished lookups know about held.Owner. It reports whether one of
// them has found that client holding this lock.
func (ls *holderLookups) describe(held *HeldError) bool {
	ls.mu.Lock()
	recent := ls.recent
	ls.mu.Unlock()
	for _, l := range slices.Backward(recent) {
		if !task.IsClosed(l.done) {
			continue
		}
		i := slices.IndexFunc(l.holds, func(h driver.Holding) bool { return ownerid.Short(h.Owner) == held.Owner })
		if i < 0 {
			continue
		}
		if l.name == held.Name && time.Since(l.began) < lookupFresh {
			held.setHolder(l.holders[i])
			held.Since = oldestHold(l.holders)
			return true
		}
		held.setHolder(newHolder(l.holds[i])) // An agent's caller may differ, but the client does not.
	}
	return false
}

func (e *HeldError) setHolder(h Holder) {
	if h.Host != "" || h.PID != 0 {
		e.Host, e.PID, e.Program, e.Label = h.Host, h.PID, h.Program, h.Label
	}
}

// oldestHold returns HeldError.Since for a lock with the given holders.
func oldestHold(hs []Holder) (since time.Time) {
	for _, h := range hs {
		if h.Resting || h.Kind == driver.Permit.String() || h.Since.IsZero() {
			continue
		}
		if since.IsZero() || h.Since.Before(since) {
			since = h.Since
		}
	}
	return since
}
