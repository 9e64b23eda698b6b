package zkstore

import (
	"cmp"
	"fmt"
	"path"
	"slices"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/zkstore/internal/zkconn"
)

// takePermits takes a ticket unless the owner has one, and exchanges it for permits if
// they fit beside those in use and those of all earlier tickets. It returns
// driver.ErrGone if the owner's nodes have been deleted.
//
// Of any set of holders, the one with the latest ticket has counted all the others, so the
// limit holds without a mutex. Curator uses the tickets as one: when it is first, it adds
// its permit and waits until the total is within the limit. It has then counted all earlier
// holders too. Waiters here have no permits, so they never keep it waiting.
func (s *Store) takePermits(c *conn, e *entry, r driver.Request) (err error) {
	if e.unsure {
		if err := c.recoverSemaphoreNodes(e); err != nil {
			return err
		}
	}
	if e.ticket.isPermit() {
		return c.readToken(e)
	}
	acl, err := s.nodeACL(c)
	if err != nil {
		return err
	}
	fresh := e.ticket.node == "" // reads that follow a write are up to date
	if fresh && !r.Queue && s.parents.contended(e.dir) {
		if err := c.lookAtPermits(e, r); err != nil {
			return err
		}
	}
	if fresh {
		if err := s.joinSemaphore(c, e, r, acl); err != nil {
			return err
		}
	}
	if err := cmp.Or(checkSequence(e.dir+"/"+ticketsNode, e.ticket.node), c.checkNoLock(e)); err != nil {
		return err
	}
	for {
		u, err := c.readUsage(e)
		e.parent.contended = !u.fits(e.ticket)
		switch {
		case err != nil:
			return err
		case u.fits(e.ticket):
			if u.pzxid == 0 {
				err = c.createContainer(e.dir+"/"+permitsNode, acl)
			}
			if err == nil {
				err = s.exchangeTicket(c, e, acl)
			}
			if err != zk.ErrNoNode {
				return err
			}
			e.position = queuePosition{} // the ticket or the container is gone; the next read shows which
		case fresh:
			return c.describeShortage(e.dir, e.ticket, u, r.Queue)
		default:
			if fresh, err = true, c.Barrier(); err != nil {
				return err
			}
		}
	}
}

// lookAtPermits is like lookAtQueue for a semaphore. It leaves it to a ticket to find out whether
// the limit or the kind is wrong, and what is free while permits change hands.
func (c *conn) lookAtPermits(e *entry, r driver.Request) (err error) {
	if err := c.Barrier(); err != nil {
		return err
	}
	var u usage
	if u.permitState, err = c.readPermitState(e.dir); err != nil {
		return err
	}
	t := ticket{permits: r.Permits, capacity: r.Capacity}
	if u.earlier, err = c.readSemaphoreNodes(e.dir, ticketsNode); err != nil || u.fits(t) ||
		u.held > 0 && t.conflicts(u.latest) || slices.ContainsFunc(u.earlier, t.conflicts) {
		return err
	}
	if u.held == 0 {
		if q, err := c.readQueue(e.dir); err != nil || len(q.tickets)+len(q.markers) > 0 {
			return err
		}
	} else if again, err := c.readPermitState(e.dir); err != nil || again.pzxid != u.pzxid {
		return err
	}
	return c.describeShortage(e.dir, t, u, false)
}

// joinSemaphore creates the entry's ticket.
func (s *Store) joinSemaphore(c *conn, e *entry, r driver.Request, acl []zk.ACL) error {
	// One transaction creates all permits, and may share its request with others.
	if most := zkconn.MaxRequest / 2 / (len(e.dir) + zkconn.OpBytes + zkconn.ACLBytes*len(acl)); r.Permits > most {
		return fmt.Errorf("%w: with this name and path, a ZooKeeper request has room for only %d permits; ask for fewer or shorten the name", driver.ErrRefused, most)
	}
	e.parent, _ = s.parents.take(e.dir)
	tickets := e.dir + "/" + ticketsNode
	node := tickets + "/" + semaphoreNodePrefix(e.owner, r.Permits, r.Capacity) + mutexSuffix
	for {
		e.parent.quiet, e.parent.semaphore = false, true
		results, err := c.Write(node, &zk.CreateRequest{Path: node, Data: s.record, Acl: acl, Flags: zk.FlagEphemeralSequential})
		if err == nil {
			e.ticket = parseSemaphoreNode(ticketsNode, path.Base(results[0].String))
			return nil
		} else if err != zk.ErrNoNode {
			e.unsure = !zkconn.IsRejection(err)
			return err
		}
		if err = c.createContainer(tickets, acl); err == zk.ErrNoNode {
			if e.parent, err = s.prepareParent(c, e.dir, acl); err == nil {
				err = ignore(c.createContainer(tickets, acl), zk.ErrNoNode)
			}
		}
		if err != nil {
			return err
		}
	}
}

// exchangeTicket replaces the entry's ticket by its permits in one transaction, whose zxid
// is the token.
func (s *Store) exchangeTicket(c *conn, e *entry, acl []zk.ACL) error {
	permits := permitsFor(e.ticket)
	latest := path.Base(permits[0].node)
	if e.position.first {
		latest += firstMark
	}
	ops := []any{&zk.SetDataRequest{Path: e.dir + "/" + permitsNode, Data: []byte(latest), Version: -1}}
	ops = append(ops, deletionOf(e.dir, e.ticket)...)
	data := s.record
	for _, p := range permits {
		ops = append(ops, &zk.CreateRequest{Path: e.dir + "/" + p.node, Data: data, Acl: acl, Flags: zk.FlagEphemeral})
		data = []byte{}
	}
	results, err := c.Write(e.dir, ops...)
	switch {
	case err == nil:
		e.ticket, e.token = permits[0], results[0].Stat.Mzxid
	case err == zk.ErrNodeExists: // the owner had these permits in an expired session
		e.unsure, err = true, driver.ErrGone
	default:
		e.unsure = !zkconn.IsRejection(err)
	}
	return err
}

// recoverSemaphoreNodes finds the entry's ticket or permits after a write whose reply was lost.
func (c *conn) recoverSemaphoreNodes(e *entry) error {
	tickets, permits, err := c.readSemaphore(e.dir)
	if err != nil {
		return err
	}
	for _, t := range ownedBy(e.owner, permits, tickets) {
		found, stat, err := c.Exists(e.dir + "/" + t.node)
		if err != nil {
			return err
		}
		if found && stat.EphemeralOwner == c.SessionID() {
			e.ticket = t
			break
		}
	}
	e.unsure = false
	return nil
}

// deleteSemaphoreNodes deletes the entry's ticket or permits, and reports whether they existed.
func (c *conn) deleteSemaphoreNodes(e *entry) (found bool, err error) {
	key := e.dir + "/" + e.ticket.node
	if !e.unsure && e.ticket.node != "" {
		nodes := []ticket{e.ticket}
		if e.ticket.isPermit() {
			nodes = permitsFor(e.ticket)
		}
		_, err = c.Write(key, deletionOf(e.dir, nodes...)...)
		found, e.unsure = err == nil, err != nil
	}
	// Look up the nodes if a reply was lost, or if someone else has deleted one.
	for e.unsure && ignore(err, zk.ErrNoNode) == nil {
		var tickets, permits []ticket
		if tickets, permits, err = c.readSemaphore(e.dir); err != nil {
			break
		}
		nodes := ownedBy(e.owner, tickets, permits)
		if e.unsure = len(nodes) > 0; e.unsure {
			_, err = c.Write(key, deletionOf(e.dir, nodes...)...)
			found = found || err == nil && slices.Contains(nodes, e.ticket)
		}
	}
	return found, err
}
