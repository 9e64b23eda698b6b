package zkstore

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/zkstore/internal/zkconn"
)

// lastSequence is the highest usable ticket number. ZooKeeper's counter has 31 bits, and
// tickets are out of order once it overflows.
const lastSequence = "2000000000"

// Try implements [driver.Store].
func (s *Store) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	sent := time.Now()
	if err := storeutil.CheckKind(&s.profile, r); err != nil {
		return driver.Grant{}, err
	}
	if r.Kind != driver.Permit {
		r.Permits = 0
	}
	for s = s.storeOf(r.Name, r.Owner); ; s = s.overflow() {
		if g, err := s.try(ctx, r, sent); err != errSessionFull {
			return g, err
		}
	}
}

func (s *Store) try(ctx context.Context, r driver.Request, sent time.Time) (driver.Grant, error) {
	return call(ctx, s, func(c *conn) (g driver.Grant, err error) {
		for {
			e, usable, err := s.entryFor(ctx, c, r)
			if err != nil {
				return g, err
			}
			var erased bool
			err = s.withSem(ctx, e, func() (err error) {
				// If the caller has given up, its Release may already have run.
				if err = ctx.Err(); err != nil {
					return err
				}
				if err = driver.ErrGone; usable {
					g, err = s.acquire(c, e, r, sent)
					if erased = s.erased(c, e, r, err); erased {
						g, err = driver.Grant{}, driver.ErrGone
					}
				}
				return s.settle(c, e, r, err)
			})
			if erased {
				return g, storeutil.Erased(r)
			}
			if err != driver.ErrGone { // otherwise the owner needs a new ticket
				return g, err
			}
		}
	})
}

// erased reports whether the result of a waiter's attempt shows that the lock's nodes were lost. A
// release deletes only the holder's, and the waiter's own end with its session.
func (s *Store) erased(c *conn, e *entry, r driver.Request, result error) bool {
	if r.After == nil {
		return false
	}
	if e.token != 0 && e.token < zxidOf(r.After) { // the ensemble has lost its data
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return result == driver.ErrGone && c.Alive() && !e.unsure && !e.granted && !e.endedLocked()
}

// settle deletes the ticket after a failed attempt, unless the owner will come back for
// it. It returns the result of the attempt.
func (s *Store) settle(c *conn, e *entry, r driver.Request, err error) error {
	if _, busy := err.(*driver.Busy); err == nil || busy && r.Queue || !c.Alive() && !busy {
		return err
	}
	s.mu.Lock()
	held := e.granted && err != driver.ErrGone
	s.mu.Unlock()
	if held {
		return err
	}
	_, deleteErr := s.deleteEntry(c, e)
	return cmp.Or(deleteErr, err)
}

// acquire makes one attempt, and records the grant. It returns driver.ErrGone if the
// owner's nodes have been deleted.
func (s *Store) acquire(c *conn, e *entry, r driver.Request, sent time.Time) (g driver.Grant, err error) {
	if e.permits > 0 {
		err = s.takePermits(c, e, r)
	} else {
		err = s.takeLock(c, e, r)
	}
	if err == nil && c.NeedsBarrier() {
		err = c.Barrier() // a long wait has no writes that confirm the heartbeats
	}
	if err != nil {
		return g, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if e.endedLocked() {
		return g, driver.ErrGone
	}
	if g.Validity, err = c.Validity(sent, e.deadline); err != nil {
		return g, err
	}
	e.granted, e.watchAt = true, time.Now().Add(watchDelay)
	e.scheduleLocked()
	g.Hold = driver.Hold{Name: r.Name, Kind: r.Kind, Owner: r.Owner, Token: e.token, TTL: r.TTL, NotAfter: r.NotAfter}
	g.First, g.Last = e.token, e.token
	return g, nil
}

// takeLock takes a ticket unless the owner has one, and succeeds if no earlier ticket
// conflicts with it.
func (s *Store) takeLock(c *conn, e *entry, r driver.Request) (err error) {
	alone, again := false, e.waited
	if e.unsure {
		err = c.recoverTicket(e)
	}
	if err == nil && e.ticket.node == "" {
		alone, err = s.createTicket(c, e, r)
		e.kindChecked = alone
	}
	if err == nil && !alone {
		err = c.checkFront(e, r)
	}
	if _, busy := err.(*driver.Busy); busy && again {
		// No write preceded that read, so a follower may not have seen a release yet.
		if err = c.Barrier(); err == nil {
			err = c.checkFront(e, r)
		}
	}
	if err == nil && r.AtLeast > 0 {
		err = s.mark(c, e, r.AtLeast)
	}
	return err
}

// createTicket joins the queue. It reports whether the lock is known to have no other
// children. It returns a *driver.Busy for a request that is refused without a ticket.
func (s *Store) createTicket(c *conn, e *entry, r driver.Request) (alone bool, err error) {
	acl, err := s.nodeACL(c)
	if err != nil {
		return false, err
	}
	prefix := e.dir + "/" + nodePrefix + e.owner
	node, twin := suffixes(r.Kind)
	var known bool
	e.parent, known = s.parents.take(e.dir)
	for {
		if !known {
			if e.parent, err = s.prepareParent(c, e.dir, acl); err != nil {
				return false, err
			}
		}
		if e.parent.contended && !r.Queue && r.Kind != driver.Read {
			if err := c.lookAtQueue(e, r.Kind); err != nil {
				s.parents.put(e.dir, e.parent)
				return false, err
			}
		}
		ops := []any{
			&zk.CreateRequest{Path: prefix + node, Data: []byte{}, Acl: acl, Flags: zk.FlagEphemeralSequential},
			&zk.CreateRequest{Path: prefix + twin, Data: s.record, Acl: acl, Flags: zk.FlagEphemeralSequential},
		}
		if e.parent.quiet {
			// The reply to this write has the zxid and the number of children, which saves
			// two reads. The version protects data that someone has stored since.
			ops = append(ops, &zk.SetDataRequest{Path: e.dir, Data: []byte{}, Version: e.parent.version})
		}
		results, err := c.Write(e.dir, ops...)
		switch known = err != zk.ErrNoNode; {
		case !known:
			continue
		case e.parent.quiet && (err == zk.ErrBadVersion || err == zk.ErrNoAuth):
			e.parent.quiet = false
			continue
		case err != nil:
			e.unsure = !zkconn.IsRejection(err)
			return false, err
		}
		e.ticket = ticket{owner: e.owner, node: path.Base(results[0].String), twin: path.Base(results[1].String)}
		if e.parent.quiet {
			stat := results[2].Stat
			e.token, e.created = stat.Mzxid, serverTime{stat.Mtime, time.Now()}
			e.parent.observe(stat, 2)
		}
		return e.parent.quiet && sequence(e.ticket.twin) <= lastSequence, nil
	}
}

// lookAtQueue returns a *driver.Busy if the lock has tickets. The ticket of a refused request would
// refuse the next, so frequent requests could otherwise keep a free lock from everybody. It leaves
// a marker to checkFront, because only a new ticket shows the leader's time.
func (c *conn) lookAtQueue(e *entry, kind driver.Kind) error {
	if err := c.Barrier(); err != nil { // a follower may not have seen a release yet
		return err
	}
	q, err := c.readQueue(e.dir)
	if err != nil || q.parent.Czxid == 0 { // the node may be gone
		return err
	}
	if e.parent.observe(q.parent, 0); len(q.tickets) == 0 || len(q.formerHolders()) > 0 {
		return nil
	}
	if err := c.checkNoSemaphore(e, q, kind); err != nil {
		return err
	}
	first, last := q.tickets[0], q.tickets[len(q.tickets)-1]
	return &driver.Busy{Owner: first.owner, Kind: first.kind(), Left: -1, Seen: obstacle{path: e.dir + "/" + last.node}}
}

// recoverTicket finds the ticket after a write whose reply was lost. A ticket of an expired
// session may still be visible, and must not be used.
func (c *conn) recoverTicket(e *entry) error {
	q, err := c.readQueue(e.dir)
	if err != nil {
		return err
	}
	for _, t := range q.tickets {
		if t.owner != e.owner || t.twin == "" {
			continue
		}
		found, stat, err := c.Exists(e.dir + "/" + t.node)
		if err != nil {
			return err
		}
		if found && stat.EphemeralOwner == c.SessionID() {
			e.ticket = t
		}
	}
	e.unsure, e.marked = false, e.marked && slices.Contains(q.markers, e.owner)
	return nil
}

// checkFront returns nil if nothing before the entry's ticket conflicts with it, and
// otherwise a *driver.Busy. A stale list is safe: it has the ticket, and so all earlier ones
// that still exist, or the writers that they were before a downgrade.
func (c *conn) checkFront(e *entry, r driver.Request) error {
	if err := checkSequence(e.dir, e.ticket.twin); err != nil {
		return err
	}
	q, err := c.readQueue(e.dir)
	if err != nil {
		return err
	}
	position := slices.Index(q.tickets, e.ticket)
	if position < 0 {
		return driver.ErrGone
	}
	if err := c.checkNoSemaphore(e, q, r.Kind); err != nil {
		return err
	}
	e.parent.observe(q.parent, 2)
	e.parent.quiet = e.parent.quiet && !e.waited
	front := position < q.front
	e.parent.contended = !front
	if e.token == 0 && (r.Queue || front || len(q.markers) > 0) {
		if err := c.readToken(e); err != nil {
			return err
		}
	}
	now, former := e.created.now(), q.formerHolders()
	if front && !e.marked {
		former = q.markers // a repeated Try must not pass the marker of its own Release
	}
	m, err := c.findMarker(e.dir, former, now, front || !r.Queue) // an expired marker would disable lookAtQueue
	if err != nil || m == nil && front {
		return err
	}
	busy, holders := &driver.Busy{Owner: q.tickets[0].owner, Kind: q.tickets[0].kind(), Left: -1}, q.front
	if m != nil {
		busy.Owner, busy.Kind, busy.Resting, busy.Left = m.owner, driver.Mutex, true, m.end.Sub(now)
		busy.Seen, holders = obstacle{path: markerPath(e.dir, m.owner), until: time.Now().Add(busy.Left), zxid: e.token}, 0
	}
	if r.Queue {
		busy.Position, e.waited = position-holders+1, true
	}
	storeutil.HideShortRest(r, busy)
	if !front && !busy.Resting {
		o := obstacle{path: e.dir + "/" + q.blocker(position).node, zxid: e.token}
		if busy.Position > 1 {
			o.parent = zkconn.Target{Path: e.dir, Value: true, Mzxid: q.parent.Mzxid}
		}
		busy.Seen = o
	}
	if position == 0 && storeutil.RestBegan(r, busy) {
		c.announceRest(e, q, busy)
	}
	return busy
}

// checkSequence refuses a child of dir whose number is too high.
func checkSequence(dir, node string) error {
	if sequence(node) > lastSequence {
		return fmt.Errorf("%w: the sequence numbers of %q are used up; delete that node once it is empty", driver.ErrRefused, dir)
	}
	return nil
}

func (c *conn) readToken(e *entry) error {
	found, stat, err := c.Exists(e.dir + "/" + e.ticket.node)
	if err != nil || !found {
		return cmp.Or(err, driver.ErrGone)
	}
	e.token, e.created = stat.Czxid, serverTime{stat.Ctime, time.Now()}
	return nil
}
