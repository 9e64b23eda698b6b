package drivertest

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// holdForQueue acquires a new lock. It skips the case if the store has no queue.
func (e *env) holdForQueue() *grant {
	e.Helper()
	if !e.profile.Queue && !e.profile.Fair {
		e.Skip("not applicable: the store has no queue")
	}
	return e.first.mustAcquire(e.newName(), e.longTTL)
}

// ticketLife returns the longest time that a ticket with a TTL of one unit may last.
func (e *env) ticketLife() time.Duration { return max(e.unit, 3*time.Second) }

// A ticket is a client's place in a queue.
type ticket struct {
	*client
	request driver.Request
}

// newTicket returns a ticket whose request has not been sent. The request is fair only
// if the store needs that to queue it.
func (c *client) newTicket(name string, ttl time.Duration) ticket {
	t := ticket{c, c.newRequest(name, ttl)}
	t.request.Queue, t.request.Fair = true, !c.e.profile.Queue
	return t
}

// enqueue queues a new client for the lock that g holds.
func (e *env) enqueue(g *grant, ttl time.Duration) ticket {
	e.Helper()
	t := e.newClient().newTicket(g.Hold.Name, ttl)
	t.mustBeQueued()
	return t
}

func (t ticket) mustBeQueued() *busy {
	t.e.Helper()
	_, b := t.try(t.request)
	switch {
	case b == nil:
		t.e.fatalf("a ticket was granted before its turn")
	case b.Position < 1:
		t.e.fatalf("Position is %d for a queued request", b.Position)
	}
	return b
}

// wait sends the ticket's request and starts a Wait for it.
func (t ticket) wait() *waitCall {
	t.e.Helper()
	return t.startWaitFor(t.e.ctx, t.mustBeQueued(), t.request)
}

// succeed releases g while t waits, and returns when t was woken.
func (t ticket) succeed(g *grant) {
	t.e.Helper()
	w := t.wait()
	t.e.mustWake(w, timed(func() { t.e.first.mustRelease(g.Hold) }))
}

// handoff returns the request that may be answered from a notification.
func (t ticket) handoff() driver.Request {
	r := t.request
	r.Handoff = true
	return r
}

// cancel gives up the ticket, as the engine does without knowing whether it was granted.
func (t ticket) cancel() {
	t.e.Helper()
	r := t.request
	t.release(driver.Hold{Name: r.Name, Kind: r.Kind, Owner: r.Owner, TTL: r.TTL, NotAfter: r.NotAfter})
}

// mustBeServed waits for the lock, which should be t's at the given time.
func (t ticket) mustBeServed(due interval) *grant {
	t.e.Helper()
	g, err := t.awaitRequest(t.e.ctx, t.request)
	if err != nil {
		t.e.fatalf("waiting for the lock failed: %v", err)
	}
	if g.at.from.After(t.e.deadlineFor(due)) {
		t.e.errorf("the lock was granted %s", formatOffset(g.at, due))
	}
	return g
}

// mustHaveNoTickets checks that name is free even for a request that passes no ticket.
func (c *client) mustHaveNoTickets(name string) {
	c.e.Helper()
	r := c.newRequest(name, c.e.longTTL)
	r.Fair = true
	c.mustRelease(c.mustGrant(r).Hold)
}
