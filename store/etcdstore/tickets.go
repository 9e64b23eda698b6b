package etcdstore

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/etcdstore/internal/rpc"
)

// A ticket becomes a hold without a write, even if its client has failed. It therefore has a
// short lease until its owner moves it to one with the lock's TTL.
const (
	minTicketTTL    = 3 * time.Second
	maxTicketTTL    = 5 * time.Second
	refreshInterval = time.Second

	// refreshBelow lets a ticket with maxTicketTTL skip every other refresh.
	refreshBelow = maxTicketTTL - refreshInterval*5/4

	// maxUnwatched limits how long a ticket lasts in a running client without Try or Watch.
	maxUnwatched = 30 * time.Second
)

// A ticketSet has the tickets that the client keeps alive. One goroutine refreshes them together.
type ticketSet struct {
	maxTTL, interval time.Duration // tests change these

	mu      sync.Mutex // guards the fields below and each ticket; comes before keyTable.mu
	byID    map[keyID]*ticket
	running bool
}

type ticket struct {
	until time.Time // it is refreshed until then, and during a Watch
	wake  func()    // set during a Watch
}

// forTicket returns r with the TTL that its key has until the grant.
func (s *Store) forTicket(r driver.Request) driver.Request {
	r.TTL, r.AtLeast = min(max(r.TTL, minTicketTTL), s.tickets.maxTTL), 0
	return r
}

// unwatchedUntil returns the time of the last refresh if the owner of r makes no further call.
func (s *Store) unwatchedUntil(r driver.Request) time.Time {
	return time.Now().Add(min(r.TTL, maxUnwatched) - s.forTicket(r).TTL)
}

// keepTicket starts or continues to refresh the ticket of r.
func (s *Store) keepTicket(r driver.Request) {
	ts := &s.tickets
	ts.mu.Lock()
	defer ts.mu.Unlock()
	ts.byID[keyID{r.Name, r.Owner}] = &ticket{until: s.unwatchedUntil(r)}
	ts.running = ts.running || s.etcd.Go(s.runRefreshes)
}

// watchTicket keeps the ticket of r until stop is called. It calls wake if the ticket is lost.
func (s *Store) watchTicket(r driver.Request, wake func()) (stop func()) {
	ts := &s.tickets
	ts.mu.Lock()
	defer ts.mu.Unlock()
	t := ts.byID[keyID{r.Name, r.Owner}]
	if t == nil {
		return func() {}
	}
	t.wake = wake
	return func() {
		ts.mu.Lock()
		defer ts.mu.Unlock()
		t.wake, t.until = nil, s.unwatchedUntil(r)
	}
}

// has reports whether the owner has waited, and has had no grant since.
func (ts *ticketSet) has(id keyID) bool {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	return ts.byID[id] != nil
}

func (ts *ticketSet) remove(id keyID) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	delete(ts.byID, id)
}

func (s *Store) runRefreshes(ctx context.Context) {
	ticker := time.NewTicker(s.tickets.interval)
	defer ticker.Stop()
	for more := true; more; {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		var due []*renewal
		due, more = s.dueTickets(s.clock.Now())
		s.refresh(ctx, due)
	}
}

// dueTickets returns the tickets to refresh, and forgets those whose keys have ended. It
// returns false if the goroutine must end.
func (s *Store) dueTickets(now time.Time) (due []*renewal, more bool) {
	ts := &s.tickets
	ts.mu.Lock()
	defer ts.mu.Unlock()
	for id, t := range ts.byID {
		k, ok := s.keyStates.get(id)
		switch {
		case !ok, k.ending, t.wake == nil && time.Since(t.until) > sweepInterval:
			delete(ts.byID, id)
		case t.wake == nil && time.Now().After(t.until), k.lease.expiry.Sub(now) > refreshBelow:
		default:
			due = append(due, &renewal{id: id, lease: k.lease.id})
		}
	}
	ts.running = len(ts.byID) > 0
	return due, ts.running
}

// refresh restarts the leases of tickets, and wakes the waiters that have lost theirs. The
// waiters' own polls notice any other failure.
func (s *Store) refresh(ctx context.Context, due []*renewal) {
	if len(due) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, min(s.timeout, s.tickets.maxTTL))
	defer cancel()
	// The read gives the Raft term. It also keeps a client that gets no replies, and so would
	// miss its turn, from keeping its place.
	start := s.clock.Now()
	_, term, err := s.etcd.Read(ctx, [][]byte{[]byte(s.dir(due[0].id.name) + firstLeaf)})
	if err != nil {
		return
	}
	rpc.InChunks(len(due), func(from, to int) { s.keepAlive(ctx, start, term, due[from:to]) })
	s.tickets.mu.Lock()
	defer s.tickets.mu.Unlock()
	for _, n := range due {
		if t := s.tickets.byID[n.id]; n.err == driver.ErrGone && t != nil && t.wake != nil {
			t.wake()
		}
	}
}
