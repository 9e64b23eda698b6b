package etcdstore

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"
)

// A lease is an etcd lease. It serves one owner at a time.
type lease struct {
	id      int64
	seconds int64     // as requested; the server may have raised it
	expiry  time.Time // the lease lasts at least until then, on Store.clock
}

// seconds rounds d up to the unit of etcd's TTLs.
func seconds(d time.Duration) int64 { return int64((d + time.Second - 1) / time.Second) }

type claimID struct{ name, owner string }

// A claim is what the client knows about the key of one of its holders or waiters.
type claim struct {
	key, value []byte // nil until the server has confirmed the key
	created    int64  // the key's create revision
	modified   int64  // the key's revision when it was last read
	lease      lease
	woken      bool // the preceding key has changed since the latest Try
	cleared    bool // that change was its deletion

	// first is the lease that the key had before it was moved, if it was. The key may be named
	// after it, so it is not reused before the key is deleted.
	first lease

	// admitted is the create revision of a semaphore's ticket that is known to fit. That
	// stays true, because no key is ever added before it.
	admitted int64

	// unanswered counts the requests to create the key that may still arrive. The lease
	// is then revoked instead of reused, which makes the server refuse them.
	unanswered int

	// moving is set while a request to attach the key to another lease may still arrive.
	// That lease could end first, so prolonging the present one would promise nothing.
	moving bool

	// ending is set once a request to delete the key or revoke the lease has been sent.
	// It may still arrive, so neither must be used again.
	ending bool
}

// settled reports whether the lease can be reused once the key is deleted.
func (c claim) settled() bool { return c.unanswered == 0 && !c.ending }

// moveTo records that the key is now attached to l.
func (c *claim) moveTo(l lease) {
	c.first, c.lease, c.moving = cmp.Or(c.first, c.lease), l, false
}

// A claimTable holds the client's claims and idle leases. Reusing a lease saves two of
// the four writes of an acquisition: the lease's grant and its expiry.
type claimTable struct {
	mu      sync.Mutex // guards the fields below
	claims  map[claimID]*claim
	idle    map[int64][]lease // by lease.seconds, most recently used last
	sweepAt time.Time
}

const sweepInterval = time.Minute

func newClaimTable() claimTable {
	return claimTable{claims: map[claimID]*claim{}, idle: map[int64][]lease{}}
}

// add stores c unless id has a claim. It also forgets the claims that were never released.
func (t *claimTable) add(id claimID, c claim, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if now.After(t.sweepAt) {
		t.sweepAt = now.Add(sweepInterval)
		expired := func(l lease) bool { return now.Sub(l.expiry) > sweepInterval }
		maps.DeleteFunc(t.claims, func(_ claimID, c *claim) bool { return expired(c.lease) })
		for secs, idle := range t.idle {
			if t.idle[secs] = slices.DeleteFunc(idle, expired); len(t.idle[secs]) == 0 {
				delete(t.idle, secs)
			}
		}
	}
	if t.claims[id] == nil {
		t.claims[id] = &c
	}
}

// update calls f with the claim of id, if there is one, and returns a copy of the result.
func (t *claimTable) update(id claimID, f func(*claim)) (claim, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.claims[id]
	if c == nil {
		return claim{}, false
	}
	f(c)
	return *c, true
}

func (t *claimTable) get(id claimID) (claim, bool) { return t.update(id, func(*claim) {}) }

// remove makes the caller the only one that may reuse or revoke the claim's lease.
func (t *claimTable) remove(id claimID) (claim, bool) {
	return t.update(id, func(*claim) { delete(t.claims, id) })
}

// putIdle offers a lease for reuse. The server must have confirmed that it has no key.
func (t *claimTable) putIdle(l lease) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.idle[l.seconds] = append(t.idle[l.seconds], l)
}

// recycle offers the leases of a settled claim whose key has been deleted.
func (t *claimTable) recycle(c claim) {
	if t.putIdle(c.lease); c.first.id != 0 {
		t.putIdle(c.first)
	}
}

// takeIdle returns an idle lease that will outlast a request, and ends no earlier than until.
func (t *claimTable) takeIdle(ttl time.Duration, now, until time.Time) (lease, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	secs := seconds(ttl)
	for i, l := range slices.Backward(t.idle[secs]) {
		t.idle[secs] = t.idle[secs][:i]
		if l.expiry.Sub(now) > ttl/3 && !l.expiry.Before(until) {
			return l, true
		}
	}
	return lease{}, false
}

func (t *claimTable) clearIdle() {
	t.mu.Lock()
	defer t.mu.Unlock()
	clear(t.idle)
}
