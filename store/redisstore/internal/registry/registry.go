// Package registry maintains the client registry. Each client stores a record with its
// identity, its long-lived holds and the locks that it wants. The records serve inspection
// only; locking never reads them.
//
// A record is first written with the client's first acquire. One goroutine then updates
// it while the client holds or waits for locks, and subscribes to revocations. Holds that
// are shorter than flushInterval cause no requests.
//
// The registry's mutex is acquired before those of pubsub, transport and task.
package registry

import (
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/pubsub"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// Config configures a Registry. The callbacks must not block.
type Config struct {
	Transport  *transport.Transport
	Subscriber *pubsub.Subscriber
	Tasks      *task.Group
	Keys       keyspace.Keys

	OnRevoke    func(name string) // called for each revocation message
	OnSubscribe func()            // called when revocation messages may have been missed

	// OnTick is called every flushInterval while the client's holds change, or while it holds or waits
	// where the master may change, and once after that.
	OnTick func()
}

// A Registry tracks the holds of one client and writes its record.
type Registry struct {
	config  Config
	client  driver.ClientInfo
	wakeup  chan struct{} // wakes flushLoop; capacity 1
	writing chan struct{} // semaphore that keeps an older record from overwriting a newer one

	mu          sync.Mutex       // guards the fields below
	holds       map[string]*Hold // by owner ID
	waiters     map[string]int   // the waiting calls, by lock name
	wanted      map[string]bool  // clientRecord.Wanted as last written
	started     bool             // flushLoop is running
	active      bool             // flushLoop runs every flushInterval
	paused      bool             // only in tests: the record never becomes due with time
	dirty       bool             // the listed holds have changed since writtenAt
	writtenAt   time.Time
	quietUntil  time.Time     // all holds are listed, and none expires before; zero after a change
	lastsUntil  time.Time     // when the record that was last written expires
	longestTTL  time.Duration // of all acquires so far, up to maxCoveredTTL
	drainedAt   time.Time     // when the writes so far would be complete at writeRate
	revocations *pubsub.Topic // nil while not needed
}

// New returns an empty Registry.
func New(config Config) *Registry {
	return &Registry{
		config:  config,
		wakeup:  make(chan struct{}, 1),
		writing: make(chan struct{}, 1),
		waiters: make(map[string]int),
		holds:   make(map[string]*Hold),
	}
}

// SetClient sets the client's identity. It must be called before any other method.
func (r *Registry) SetClient(info driver.ClientInfo) { r.client = info }

// Acquired records a grant, for which the owner may have waited.
func (r *Registry) Acquired(req driver.Request, token int64, expires time.Time, waited bool) *Hold {
	r.mu.Lock()
	defer r.mu.Unlock()
	h := r.holds[req.Owner]
	if h == nil { // otherwise the request was repeated
		h = &Hold{name: req.Name, kind: req.Kind, token: token, since: time.Now(), waited: waited}
		r.holds[req.Owner] = h
		r.activate()
	}
	h.expires, h.validUntil = expires, expires
	return h
}

// Refilled records the new token of a hold.
func (r *Registry) Refilled(owner string, token int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h := r.holds[owner]; h != nil {
		h.token = token
		r.changed(h)
	}
}

// Renewed records a renewal. It returns the remaining TTL, capped at the latest expiry
// ever requested. A server whose clock was set back reports more, but that extra time
// disappears when the clock is corrected.
func (r *Registry) Renewed(renewed driver.Hold, sent time.Time, ttl time.Duration) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	h := r.holds[renewed.Owner]
	if h == nil {
		return ttl
	}
	ttl = min(ttl, max(renewed.TTL, h.expires.Sub(sent)))
	expires := sent.Add(ttl)                               // a read-only check can report less than is known
	if renewed.Token != 0 && expires.After(h.validUntil) { // the store's own checks have no token
		h.recordRenewal(renewed.TTL)
	}
	h.expires, h.validUntil = clock.Later(h.expires, expires), clock.Later(h.validUntil, expires)
	if h.expires.After(r.lastsUntil) { // as after Extend
		r.changed(h)
	}
	return ttl
}

// Released records a release. The hold stays in the registry for rest, the remainder of
// its minimum hold. Released returns when the hold would have expired, if that is known.
func (r *Registry) Released(owner string, rest time.Duration) (expires time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	h := r.holds[owner]
	if h == nil {
		return expires
	}
	if expires = h.expires; rest > 0 {
		h.resting, h.expires = true, time.Now().Add(rest)
		r.changed(h) // the record may need a longer TTL
		return expires
	}
	r.remove(owner)
	return expires
}

// remove deletes a hold. The caller must hold r.mu.
func (r *Registry) remove(owner string) {
	if h := r.holds[owner]; h != nil {
		r.changed(h)
		delete(r.holds, owner)
	}
}

// changed has the record rewritten if it lists h. The caller must hold r.mu.
func (r *Registry) changed(h *Hold) {
	if h.listed {
		r.dirty = true
		r.activate()
	}
}

// Holds returns the unreleased holds whose lock names match. Their TTL is the time that each has left,
// up to maxTTL. Renewing them changes nothing unless the server has lost a renewal, and never if maxTTL is 0.
func (r *Registry) Holds(match func(name string) bool, maxTTL time.Duration) (holds []driver.Hold) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for owner, h := range r.holds {
		if !h.resting && match(h.name) {
			ttl := min(max(time.Until(h.expires), 0), maxTTL)
			holds = append(holds, driver.Hold{Name: h.name, Kind: h.kind, Owner: owner, TTL: ttl, Proof: h})
		}
	}
	return holds
}

// Names returns the lock names of all holds of this client.
func (r *Registry) Names() (names []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, h := range r.holds {
		names = append(names, h.name)
	}
	return names
}
