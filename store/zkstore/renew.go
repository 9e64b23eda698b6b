package zkstore

import (
	"context"
	"path"
	"slices"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

// Renew implements [driver.Store]. It takes one request per session: each
// hold's node is watched, and a barrier's reply follows the events of earlier changes.
func (s *Store) Renew(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
	sent := time.Now()
	groups := map[*Store][]int{}
	for i, h := range hs {
		owner := s.storeOf(h.Name, h.Owner)
		groups[owner] = append(groups[owner], i)
	}
	var wg sync.WaitGroup
	for s, indexes := range groups {
		wg.Go(func() { s.renew(ctx, sent, hs, indexes, done) })
	}
	wg.Wait()
}

// PatientRenewals implements driver.Store.
func (s *Store) PatientRenewals() int { return storeutil.PatientRenewals }

// renew renews the holds with the given indexes.
func (s *Store) renew(ctx context.Context, sent time.Time, hs []driver.Hold, indexes []int, done func(int, driver.Validity, error)) {
	entries, errs := make([]*entry, len(indexes)), make([]error, len(indexes))
	for i, index := range indexes {
		entries[i] = s.find(hs[index].Name, hs[index].Owner)
	}
	c, err := call(ctx, s, func(c *conn) (*conn, error) {
		// The barrier comes first, because a downgrade may end a watch at any time.
		if err := c.Barrier(); err != nil {
			return c, err
		}
		var unwatched []int
		s.mu.Lock()
		for i, e := range entries {
			if e != nil && e.needsWatchLocked(c) {
				unwatched = append(unwatched, i)
			}
		}
		s.mu.Unlock()
		forEach(len(unwatched), func(n int) {
			i := unwatched[n]
			errs[i] = s.withSem(ctx, entries[i], func() error { return s.watchHold(c, entries[i]) })
		})
		return c, nil
	})
	if err != nil && ctx.Err() == context.DeadlineExceeded {
		s.checkConn(entries, sent)
	}
	for i, e := range entries {
		switch {
		case err != nil:
			done(indexes[i], driver.Validity{}, err)
		case errs[i] != nil:
			done(indexes[i], driver.Validity{}, c.Classify(errs[i]))
		default:
			v, err := s.prolong(c, e, sent, hs[indexes[i]].TTL)
			done(indexes[i], v, c.Classify(err))
		}
	}
}

// checkConn is called when the renewal of entries that began at sent has timed out. If one of them
// cannot wait for the connection's own limit, it starts a check, unless one is running.
func (s *Store) checkConn(entries []*entry, sent time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.conn
	if c == nil || !c.Alive() || !c.SilentSince(sent) {
		return
	}
	urgent := slices.ContainsFunc(entries, func(e *entry) bool { return e != nil && time.Until(e.deadline) < c.Timeout/2 })
	if urgent && c.checking.CompareAndSwap(false, true) {
		s.tasks.Go(func() {
			defer c.checking.Store(false)
			c.FailIfDead(sent)
		})
	}
}

func (s *Store) prolong(c *conn, e *entry, sent time.Time, ttl time.Duration) (driver.Validity, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := e.holdErrorLocked(); err != nil {
		return driver.Validity{}, err
	}
	e.deadline = clock.Later(e.deadline, sent.Add(ttl))
	return c.Validity(sent, e.deadline)
}

// watchHold makes sure that c reports the deletion or revocation of a hold. The caller
// holds the entry's sem.
func (s *Store) watchHold(c *conn, e *entry) error {
	s.mu.Lock()
	needed := e.needsWatchLocked(c)
	s.mu.Unlock()
	if !needed {
		return nil
	}
	if e.unsure {
		if err := c.recoverTicket(e); err != nil {
			return err
		}
	}
	node := e.dir + "/" + e.ticket.node
	s.mu.Lock()
	if e.replaced == node { // the downgrade failed
		e.replaced = ""
	}
	s.mu.Unlock()
	_, stat, _, err := c.GetW(node)
	switch {
	case err == zk.ErrNoNode:
		s.nodeChanged(zk.Event{Type: zk.EventNodeDeleted, Path: node})
	case err != nil:
		return err
	case stat.Version > 0:
		s.nodeChanged(zk.Event{Type: zk.EventNodeDataChanged, Path: node})
	case e.waited:
		// Inspect shows the twin's mtime as the time of the grant. Nothing depends on it.
		e.waited = false
		_, _ = c.Write(e.dir, &zk.SetDataRequest{Path: e.dir + "/" + e.ticket.twin, Data: s.record, Version: -1})
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	e.watched = c
	return nil
}

// nodeChanged ends the hold that a changed node belongs to, if any. It runs in the
// goroutine that reads replies, so it must not block.
func (s *Store) nodeChanged(ev zk.Event) {
	key, permits := entryKeyOf(ev.Path)
	if permits > 0 && path.Base(path.Dir(ev.Path)) == ticketsNode {
		return // A grant deletes the ticket, which another waiter may be watching.
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.entries[key]
	if e == nil || !e.granted || e.endedLocked() || s.tasks.Stopped() {
		return
	}
	event := driver.Event{Kind: driver.Revoked, Name: e.name, Owner: e.owner, Err: driver.ErrRevoked}
	if ev.Type == zk.EventNodeDeleted {
		if ev.Path == e.replaced {
			return
		}
		event.Kind, event.Err = driver.Lost, driver.ErrGone
	}
	e.loss = event.Err
	s.tasks.Go(func() { s.notify(event) })
}
