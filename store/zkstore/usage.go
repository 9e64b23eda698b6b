package zkstore

import (
	"cmp"
	"slices"
	"strings"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
)

// usage describes the permits that are held, or requested by earlier tickets.
type usage struct {
	earlier []ticket
	permitState
}

// A permitState is what one read of permitsNode shows.
type permitState struct {
	held      int    // the number of permits in use
	pzxid     int64  // of the latest change to the permits; 0 if they have no container
	latest    ticket // the first permit of the latest grant, which may have been released
	grantZxid int64  // of that grant
	wasFirst  bool   // no ticket preceded that grant's
}

func (c *conn) readPermitState(dir string) (permitState, error) {
	data, stat, err := c.Get(dir + "/" + permitsNode)
	if err != nil {
		return permitState{}, ignore(err, zk.ErrNoNode)
	}
	name, first := strings.CutSuffix(string(data), firstMark)
	return permitState{int(stat.NumChildren), stat.Pzxid, parseSemaphoreNode(permitsNode, name), stat.Mzxid, first}, nil
}

// A queuePosition is what a ticket's latest attempt has learned about the queue. Without it, each of
// 1,000 waiters would list all tickets whenever it is woken; see readEarlier.
type queuePosition struct {
	first    bool
	previous string // the owner of the ticket before it
	zxid     int64  // a grant to that owner with a higher zxid used that ticket
}

// conflicts reports whether other is a ticket with another capacity than t. Suppose that an earlier
// caller gives the limit 2, and this one 10. One of the two will fail with a LimitError. If t were
// granted meanwhile, both could hold permits, under different limits.
func (t ticket) conflicts(other ticket) bool {
	return other.capacity != 0 && other.capacity != t.capacity
}

func (u usage) fits(t ticket) bool {
	return u.held+sumPermits(u.earlier)+t.permits <= t.capacity && !slices.ContainsFunc(u.earlier, t.conflicts)
}

// readUsage returns the usage before the entry's ticket, or a *driver.LimitError. It
// usually does not list the permits, so its cost does not depend on their number.
//
// It reads the tickets first, and then the permits. In the other order, a ticket that is granted in between
// would be in neither read, and the limit could be exceeded. In this order it is in both. With a limit
// of 2, one earlier caller would then seem to fill the semaphore, so readUsage reads the tickets again
// before it turns a request away.
func (c *conn) readUsage(e *entry) (u usage, err error) {
	if u.earlier, err = c.readEarlier(e); err != nil {
		return u, err
	}
	for {
		if u.permitState, err = c.readPermitState(e.dir); err != nil {
			return u, err
		}
		if n := len(u.earlier); n > 0 {
			e.position = queuePosition{previous: u.earlier[n-1].owner, zxid: u.pzxid}
		}
		if err := c.checkCapacity(e, u); err != nil {
			return u, err
		}
		tickets, permits := usage{earlier: u.earlier}, usage{permitState: u.permitState}
		if u.fits(e.ticket) || !tickets.fits(e.ticket) || !permits.fits(e.ticket) {
			return u, nil // counting twice made no difference
		}
		if u.earlier, err = c.readEarlier(e); err != nil || !u.fits(e.ticket) {
			return u, err
		}
	}
}

// readEarlier returns the tickets before the entry's. New tickets go to the end, so a ticket that is
// first stays first. If the latest grant went to the ticket just ahead, and that one was first, then
// this one is first now, and the queue need not be listed.
func (c *conn) readEarlier(e *entry) ([]ticket, error) {
	if pos := e.position; !pos.first && pos.previous != "" {
		p, err := c.readPermitState(e.dir)
		if err != nil {
			return nil, err
		}
		e.position.first = p.wasFirst && p.latest.owner == pos.previous && p.grantZxid > pos.zxid
	}
	if e.position.first {
		return nil, nil
	}
	tickets, err := c.readSemaphoreNodes(e.dir, ticketsNode)
	i := slices.Index(tickets, e.ticket)
	if i < 0 {
		return nil, cmp.Or(err, driver.ErrGone)
	}
	e.position.first = i == 0
	return tickets[:i], nil
}

// checkCapacity compares the entry's capacity with that of the holds, or else with that of
// the first ticket. The latest grant shows the capacity of all holds, so the permits are listed only
// if something disagrees. That grant may have been released since, and the remaining permits may all be
// Curator's, which state no capacity.
func (c *conn) checkCapacity(e *entry, u usage) (err error) {
	var permits []ticket
	if u.held > 0 && (u.latest.capacity != e.ticket.capacity || slices.ContainsFunc(u.earlier, e.ticket.conflicts)) {
		if permits, err = c.readSemaphoreNodes(e.dir, permitsNode); err != nil {
			return err
		}
	}
	if inUse := cmp.Or(capacityOf(permits), capacityOf(u.earlier)); inUse != 0 && inUse != e.ticket.capacity {
		return &driver.LimitError{InUse: inUse, Wanted: e.ticket.capacity}
	}
	return nil
}

// describeShortage returns the *driver.Busy for a ticket that does not fit.
func (c *conn) describeShortage(dir string, t ticket, u usage, queued bool) error {
	holder, err := c.findHolder(dir, u)
	if err != nil {
		return err
	}
	busy := &driver.Busy{Owner: holder.owner, Kind: driver.Permit, Left: -1, Seen: newShortage(dir, t, u)}
	if queued {
		busy.Position = len(u.earlier) + 1
	}
	return busy
}

// findHolder returns somebody to name in a refusal: one of the holds, or else the first ticket. It tries
// the latest grant first, which saves listing the permits. If there is no hold and no ticket, the
// last holder has left since the count was read, and findHolder names that of the latest grant.
func (c *conn) findHolder(dir string, u usage) (_ ticket, err error) {
	var permits []ticket
	if u.held > 0 {
		if !u.latest.foreign() {
			if found, _, err := c.Exists(dir + "/" + u.latest.node); found || err != nil {
				return u.latest, err
			}
		}
		permits, err = c.readSemaphoreNodes(dir, permitsNode)
	}
	for _, nodes := range [...][]ticket{permits, u.earlier} {
		if len(nodes) > 0 {
			return nodes[0], err
		}
	}
	return u.latest, err
}
