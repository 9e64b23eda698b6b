package engine

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// A call whose wait lasts only a few round trips leaves the queue before its turn can reach it. If
// clients repeat such calls, each is always behind another's ticket, and nobody gets a free lock. So
// after one has given up, equally brief calls for that name take no ticket for a while.

const (
	// minRoundTrips is how many requests it can take until a waiter follows one that has left.
	minRoundTrips = 8

	// maxBriefWait is the wait above which a call always takes a ticket.
	maxBriefWait = time.Second

	// briefMemory is for how long the latencies of a name outlast its brief waits.
	briefMemory = 5 * time.Second
)

// briefWaits has the names on which a call has recently left the queue that early.
type briefWaits struct {
	used atomic.Bool // saves the mutex while there are none

	mu      sync.Mutex
	byName  map[string]*briefName
	sweptAt time.Time
}

type briefName struct {
	latencies [3]time.Duration // the latest first; 0 if there were fewer requests
	sampledAt time.Time
	gaveUpAt  time.Time
}

// sample records a request, unless it overlaps the previous one. One stall delays all requests
// in flight, and must count only once.
func (b *briefName) sample(sent time.Time, latency time.Duration) {
	if !sent.Before(b.sampledAt) {
		copy(b.latencies[1:], b.latencies[:])
		b.latencies[0], b.sampledAt = latency, sent.Add(latency)
	}
}

// needed returns the shortest wait for which a ticket is useful.
func (b *briefName) needed() time.Duration { return minRoundTrips * slices.Min(b.latencies[:]) }

// until returns when brief calls try the queue again.
func (b *briefName) until() time.Time { return b.gaveUpAt.Add(2 * b.needed()) }

// recordLatency is called for each of the name's requests that was granted or had to wait.
func (s *briefWaits) recordLatency(name string, sent time.Time, latency time.Duration) {
	if !s.used.Load() {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if b := s.byName[name]; b != nil {
		b.sample(sent, latency)
	}
	if sent.Sub(s.sweptAt) > briefMemory {
		maps.DeleteFunc(s.byName, func(_ string, b *briefName) bool { return sent.Sub(b.until()) > briefMemory })
		s.sweptAt = sent
		update(&s.used, len(s.byName) > 0)
	}
}

// recordGivingUp is called when the owner leaves the store's queue.
func (r *requester) recordGivingUp() {
	s, now := &r.engine.brief, time.Now()
	if now.Sub(r.queuedAt) >= minRoundTrips*r.latency {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.used.Swap(true) {
		s.byName = make(map[string]*briefName)
	}
	b := s.byName[r.key.Name]
	if b == nil {
		b = new(briefName)
		b.sample(now.Add(-r.latency), r.latency)
		s.byName[r.key.Name] = b
	}
	b.gaveUpAt = now
}

// isBrief reports whether a call that starts now should take no ticket.
func (s *briefWaits) isBrief(ctx context.Context, name string, limits WaitLimits, now time.Time) bool {
	if !s.used.Load() {
		return false
	}
	deadline, _ := ctx.Deadline()
	s.mu.Lock()
	defer s.mu.Unlock()
	b := s.byName[name]
	if b == nil || !now.Before(b.until()) {
		return false
	}
	endsSoon := func(end time.Time) bool { return !end.IsZero() && end.Sub(now) < min(b.needed(), maxBriefWait) }
	return endsSoon(limits.Deadline) || endsSoon(deadline)
}
