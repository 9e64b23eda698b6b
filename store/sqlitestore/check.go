package sqlitestore

import (
	"container/heap"
	"context"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
)

const (
	// checkBatchSize is the number of waiters that are checked in one transaction.
	checkBatchSize = 64
	// watchPositions is the number of tickets of a lock that may use inotify.
	watchPositions = 3
	// maxWatchedClients limits a waiter's inotify watches, which all of a user's programs
	// share. If a semaphore's holders are more clients than that, the first waiter polls.
	maxWatchedClients = 64
)

// A check looks for what no message announces: an expiry, or the holder's death.
type check struct {
	*waiter
	wantsFiles bool
	blockers   []string      // the clients whose death may let the waiter proceed
	left       time.Duration // not positive if the waiter should call Try
}

// nearFront reports whether the waiter should notice a death at once.
func (c *check) nearFront() bool { return c.wantsFiles || c.position <= watchPositions }

// restChanged reports whether the waiter should learn that a tombstone has come or gone.
func (c *check) restChanged(h hold) bool {
	if c.resting != "" {
		return h.owner != c.resting || h.state != tombstone
	}
	return h.state == tombstone && storeutil.WorthWaking(c.position, c.left)
}

// runChecks checks waiters and refreshes tickets as they become due, until ctx is done.
func (s *waitSet) runChecks(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.refreshTimer.C:
			s.refreshTickets(ctx, s.odb.clock.Now())
		case <-s.timer.C:
		}
		if batch := s.takeDue(); len(batch) > 0 {
			s.checkBatch(ctx, batch)
		}
	}
}

func (s *waitSet) takeDue() (batch []check) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.odb.clock.Now()
	for len(s.schedule) > 0 {
		w := s.schedule[0]
		if w.due > now || len(batch) == checkBatchSize {
			s.timer.Reset(time.Duration(w.due - now))
			break
		}
		batch = append(batch, check{waiter: w, wantsFiles: w.alerted})
		w.due = never
		heap.Fix(&s.schedule, 0)
	}
	return batch
}

func (s *waitSet) checkBatch(ctx context.Context, batch []check) {
	err := s.odb.db.Read(ctx, func(q *database.Queries) error {
		for i := range batch {
			if err := s.query(q, &batch[i]); err != nil {
				return err
			}
		}
		return nil
	})
	var blockers []string
	dead := false
	for _, c := range batch {
		if !slices.Equal(c.blockers, blockers) {
			blockers, dead = c.blockers, slices.ContainsFunc(c.blockers, s.odb.isDead)
		}
		if dead || err != nil { // Try reports the error
			c.left = 0
		}
		s.finish(c)
	}
}

// query fills in c from the database.
func (s *waitSet) query(q *database.Queries, c *check) error {
	var h hold
	_, err := q.Row("check_waiter", []any{c.name, ticketPrefix + c.owner}, h.columns()...)
	c.blockers, c.left = []string{h.client}, s.odb.remaining(c.name, h)
	if err == nil && c.position > 1 {
		c.position, err = ticketPosition(q, s.odb.liveness.ID, c.name, c.owner)
	}
	switch {
	case err != nil, c.left <= 0:
	case c.restChanged(h):
		c.left = 0
	case c.kind == driver.Read && h.owner == readersOwner:
		err = s.queryFirstTicket(q, c)
	case c.kind == driver.Permit:
		err = s.queryPermits(q, c)
	}
	return err
}

// queryFirstTicket continues the check of a reader on a lock that has readers. Only the
// first ticket can be in its way, so it watches that ticket instead of the holder.
func (s *waitSet) queryFirstTicket(q *database.Queries, c *check) error {
	var t ticket
	found, err := q.Row("list_tickets", []any{c.name}, t.columns()...)
	c.blockers, c.left = []string{t.client}, min(c.left, t.left(s.odb, s.odb.clock.Now()))
	if !found || t.kind == driver.Read {
		c.left = 0
	}
	return err
}

// queryPermits continues the check of a waiter for permits. Any holder can be in its way, and
// so can the first ticket.
func (s *waitSet) queryPermits(q *database.Queries, c *check) error {
	n, err := lookup(q, c.name)
	if err != nil {
		return err
	}
	boot, now := s.odb.clock.Boot, s.odb.clock.Now()
	var first ticket
	if _, err := q.Row("list_tickets", []any{c.name}, first.columns()...); err != nil {
		return err
	}
	if !n.sem.exists() || n.sem.fits(first) {
		c.left = 0
		return nil
	}
	if c.nearFront() {
		if c.blockers, err = q.Strings("list_permit_clients", c.name); err != nil {
			return err
		}
	}
	if first.owner != c.owner {
		c.blockers, c.left = append(c.blockers, first.client), min(c.left, first.left(s.odb, now))
	}
	share, err := firstShare(q, c.name, boot)
	if share.owner != "" {
		c.left = min(c.left, time.Duration(share.expires-now))
	}
	return err
}

// finish wakes the waiter or schedules its next check.
func (s *waitSet) finish(c check) {
	var files []string
	if c.left > 0 && c.nearFront() && len(c.blockers) <= maxWatchedClients {
		files = s.odb.notifier.WatchLock(c.name, c.blockers...)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	w, now := c.waiter, s.odb.clock.Now()
	switch {
	case s.byKey[w.key] != w:
	case c.left <= 0:
		s.wakeLocked(w)
	case !slices.Equal(files, w.files):
		s.setFilesLocked(w, files)
		if !slices.Contains(files, w.exiting) {
			w.exitDelay = 0
		}
		s.planLocked(w, now, min(c.left, s.odb.store.timing.first)) // file events since the query were missed
	default:
		s.planLocked(w, now, c.left)
	}
}

// planLocked schedules the next check of w, at most about limit after the instant from.
func (s *waitSet) planLocked(w *waiter, from int64, limit time.Duration) {
	t := s.odb.store.timing
	d := min(limit, t.later)
	if w.position > 1 {
		// At an expiry, the first ticket goes first. Checks are rarer with more waiters, so
		// that their total rate stays low for each lock and for each client.
		d += min(time.Duration(w.position)*time.Millisecond, time.Second)
		d = min(d, time.Duration(max(w.position, len(s.byKey)))*t.step)
	}
	if s.pipe == nil {
		d = min(d, w.nextPoll())
	} else if w.position <= 1 && w.files == nil {
		d = min(d, pollInterval)
	}
	if w.exitDelay > 0 && w.exitDelay < d {
		d = w.exitDelay
		w.exitDelay *= 2
	}
	due := from + int64(d)
	if d >= t.later { // idle waiters share their batches
		due -= due % int64(t.later/10)
	}
	s.checkByLocked(w, due)
}

// nextPoll returns the delay before the next check of a ticket that gets no messages. It is short
// while the queue moves, because the lock is idle until the first ticket finds its offer.
func (w *waiter) nextPoll() time.Duration {
	if w.polledAt != w.position {
		w.polledAt, w.pollDelay = w.position, time.Duration(w.position)*minPollInterval
	} else {
		w.pollDelay += w.pollDelay / 2
	}
	w.pollDelay = min(w.pollDelay, pollInterval)
	return w.pollDelay
}
