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
	audit   *leaseAudit
}

// seconds rounds d up to the unit of etcd's TTLs.
func seconds(d time.Duration) int64 { return int64((d + time.Second - 1) / time.Second) }

type keyID struct{ name, owner string }

// A keyState is what the client knows about the key of one of its holders or waiters.
type keyState struct {
	key, value []byte // nil until the server has confirmed the key
	created    int64  // the key's create revision
	modified   int64  // the key's revision when it was last read
	raftTerm   uint64 // the cluster's when Try last found that the key has to wait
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

	// hasMover is set while a call moves the key. Renewals can overlap, but moves must not.
	hasMover bool

	// ending is set once a request to delete the key or revoke the lease has been sent.
	// It may still arrive, so neither must be used again.
	ending bool
}

// settled reports whether the lease can be reused once the key is deleted.
func (k keyState) settled() bool { return k.unanswered == 0 && !k.ending }

// moveTo records that the key is now attached to l.
func (k *keyState) moveTo(l lease) {
	k.first, k.lease, k.moving = cmp.Or(k.first, k.lease), l, false
}

// A keyTable holds the state of the client's keys, and its idle leases. Reusing a lease saves
// two of the four writes of an acquisition: the lease's grant and its expiry.
type keyTable struct {
	mu      sync.Mutex // guards the fields below
	byID    map[keyID]*keyState
	idle    map[int64][]lease // by lease.seconds, most recently used last
	sweepAt time.Time
	audits  []auditRequest // the first one is running
}

const sweepInterval = time.Minute

func newKeyTable() keyTable {
	return keyTable{byID: map[keyID]*keyState{}, idle: map[int64][]lease{}}
}

// add stores k unless id has a state. It also forgets the keys that were never released.
func (t *keyTable) add(id keyID, k keyState, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if now.After(t.sweepAt) {
		t.sweepAt = now.Add(sweepInterval)
		expired := func(l lease) bool { return now.Sub(l.expiry) > sweepInterval }
		maps.DeleteFunc(t.byID, func(_ keyID, k *keyState) bool { return expired(k.lease) })
		for secs, idle := range t.idle {
			if t.idle[secs] = slices.DeleteFunc(idle, expired); len(t.idle[secs]) == 0 {
				delete(t.idle, secs)
			}
		}
	}
	if t.byID[id] == nil {
		t.byID[id] = &k
	}
}

// update calls f with the state of id, if there is one, and returns a copy of the result.
func (t *keyTable) update(id keyID, f func(*keyState)) (keyState, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	k := t.byID[id]
	if k == nil {
		return keyState{}, false
	}
	f(k)
	return *k, true
}

func (t *keyTable) get(id keyID) (keyState, bool) { return t.update(id, func(*keyState) {}) }

// remove makes the caller the only one that may reuse or revoke the key's lease.
func (t *keyTable) remove(id keyID) (keyState, bool) {
	return t.update(id, func(*keyState) { delete(t.byID, id) })
}

// putIdle offers a lease for reuse. The server must have confirmed that it has no key.
func (t *keyTable) putIdle(l lease) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.idle[l.seconds] = append(t.idle[l.seconds], l)
}

// recycle offers the leases of a key that is settled and has been deleted.
func (t *keyTable) recycle(k keyState) {
	if t.putIdle(k.lease); k.first.id != 0 {
		t.putIdle(k.first)
	}
}

// takeIdle returns an idle lease that will outlast a request, and ends no earlier than until.
func (t *keyTable) takeIdle(ttl time.Duration, now, until time.Time) (lease, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	secs := seconds(ttl)
	for i, l := range slices.Backward(t.idle[secs]) {
		t.idle[secs] = t.idle[secs][:i]
		lasts := l.expiry.Sub(now) > ttl/3 && !l.expiry.Before(until)
		if lasts && !l.audit.running {
			l.audit.needed = true
			return l, true
		}
	}
	return lease{}, false
}

func (t *keyTable) clearIdle() {
	t.mu.Lock()
	defer t.mu.Unlock()
	clear(t.idle)
}
