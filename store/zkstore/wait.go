package zkstore

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/store/zkstore/internal/zkconn"
)

const (
	// lookAhead is the most tickets that a semaphore's waiter watches.
	lookAhead = 8

	// passDelay is how long such a waiter leaves it to the ticket before it to react to a
	// change. That ticket then wakes it anyway.
	passDelay = 200 * time.Millisecond

	// parentDelay is how long a wait lasts before the lock's node is watched too. Short waits save
	// that request, and one watch serves all later ones.
	parentDelay = time.Second
)

// An obstacle is the node that a waiter waits for: the last conflicting ticket before its
// own, or a marker.
type obstacle struct {
	path  string
	until time.Time // the end of a marker
	zxid  int64     // of the waiter's ticket

	parent zkconn.Target // the lock's node, if other waiters are ahead; see announceRest
}

// A shortage is what a semaphore's waiter waits for. The first waiter watches the permits,
// and each other one the ticket before its own, so a release wakes them one after the
// other. To pass waiters that do not react, it also watches a few more of the nodes that
// leave it no room.
type shortage []zkconn.Target // nearest first

func newShortage(dir string, t ticket, u usage) (s shortage) {
	room := t.capacity - t.permits
	for _, other := range slices.Backward(u.earlier) {
		s = append(s, zkconn.Target{Path: dir + "/" + other.node})
		if room -= other.permits; room < 0 || t.conflicts(other) || len(s) == lookAhead {
			return s
		}
	}
	return append(s, zkconn.Target{Path: dir + "/" + permitsNode, Pzxid: u.pzxid})
}

// zxidOf returns a zxid that the ensemble had reached when it replied with b, or 0.
func zxidOf(b *driver.Busy) int64 {
	switch seen := b.Seen.(type) {
	case obstacle:
		return seen.zxid
	case shortage:
		return seen[len(seen)-1].Pzxid
	}
	return 0
}

// Wait implements [driver.Store].
func (s *Store) Wait(ctx context.Context, r driver.Request, b *driver.Busy) error {
	s = s.storeOf(r.Name, r.Owner)
	defer s.keepTicket(r)()
	s.mu.Lock()
	c := s.conn
	s.mu.Unlock()
	if o, ok := b.Seen.(obstacle); ok && c != nil {
		s.awaitObstacle(ctx, c, o)
	} else if targets, ok := b.Seen.(shortage); ok && c != nil {
		s.awaitShortage(ctx, c, targets)
	} else {
		backoff.Sleep(ctx, zkconn.PollInterval)
	}
	if s.tasks.Stopped() {
		return driver.ErrClosed
	}
	return ctx.Err()
}

func (s *Store) awaitObstacle(ctx context.Context, c *conn, o obstacle) {
	var elapsed, long <-chan time.Time
	if !o.until.IsZero() {
		elapsed = time.After(time.Until(o.until))
	}
	if o.parent.Path != "" {
		long = time.After(parentDelay)
	}
	var announced <-chan struct{}
	for changed := c.Watch(zkconn.Target{Path: o.path}); ; {
		select {
		case <-long:
			announced = c.Watch(o.parent).Done()
			continue
		case <-announced:
		case <-changed.Done():
		case <-elapsed:
		case <-c.Context().Done():
		case <-ctx.Done():
		}
		return
	}
}

func (s *Store) awaitShortage(ctx context.Context, c *conn, targets shortage) {
	ctx, wake := context.WithCancel(ctx)
	defer wake()
	nearest := c.Watch(targets[0])
	for _, t := range targets[1:] {
		defer context.AfterFunc(c.Watch(t), func() { time.AfterFunc(passDelay, wake) })()
	}
	select {
	case <-nearest.Done():
	case <-c.Context().Done():
	case <-ctx.Done():
	}
}

// keepTicket keeps the owner's ticket from expiring until one TTL after stop is called.
func (s *Store) keepTicket(r driver.Request) (stop func()) {
	e := s.find(r.Name, r.Owner)
	s.mu.Lock()
	defer s.mu.Unlock()
	if e == nil || e.granted || e.endedLocked() {
		return func() {}
	}
	e.waiting++
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		e.waiting--
		e.prolongLocked(r.TTL)
		e.scheduleLocked()
	}
}
