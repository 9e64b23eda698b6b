package drivertest

import (
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// A semaphore is a name with a capacity.
type semaphore struct {
	name     string
	capacity int
}

// newSemaphore returns an unused semaphore. It skips the case if the store has none.
func (e *env) newSemaphore(capacity int) semaphore {
	if !e.profile.Supports(driver.Permit) {
		e.Skip("not applicable: the store has no semaphores")
	}
	return semaphore{e.newName(), capacity}
}

// newPermitRequest returns a request for n permits that leaves no ticket.
func (c *client) newPermitRequest(s semaphore, n int, ttl time.Duration) driver.Request {
	r := c.newFairRequest(driver.Permit, s.name, ttl)
	r.Permits, r.Capacity = n, s.capacity
	return r
}

// mustTake acquires n permits for a new owner without waiting.
func (c *client) mustTake(s semaphore, n int, ttl time.Duration) *grant {
	c.e.Helper()
	g, b := c.try(c.newPermitRequest(s, n, ttl))
	if b != nil {
		c.e.fatalf("a request for %d of %d permits returned Busy, want a grant", n, s.capacity)
	}
	return g
}

// mustLack expects Busy for a new owner that asks for n permits.
func (c *client) mustLack(s semaphore, n int) *busy {
	c.e.Helper()
	_, b := c.try(c.newPermitRequest(s, n, c.e.longTTL))
	if b == nil {
		c.e.fatalf("a request for %d of %d permits was granted, want Busy", n, s.capacity)
	}
	return b
}

// mustHaveFree checks that a new owner can acquire n permits and no more.
func (c *client) mustHaveFree(s semaphore, n int) {
	c.e.Helper()
	if n < s.capacity {
		c.mustLack(s, n+1)
	}
	if n > 0 {
		c.mustRelease(c.mustTake(s, n, c.e.longTTL).Hold)
	}
}

// newPermitTicket returns a ticket for n permits whose request has not been sent.
func (c *client) newPermitTicket(s semaphore, n int, ttl time.Duration) ticket {
	t := ticket{c, c.newPermitRequest(s, n, ttl)}
	t.request.Queue = true
	return t
}

// enqueueFor queues a new owner for n permits.
func (c *client) enqueueFor(s semaphore, n int, ttl time.Duration) ticket {
	c.e.Helper()
	t := c.newPermitTicket(s, n, ttl)
	t.mustBeQueued()
	return t
}

// checkMismatch sends r with and without Queue, and expects the error want. It then
// releases the owner, as the engine does.
func checkMismatch[E comparable, P interface {
	*E
	error
}](c *client, r driver.Request, want P,
) {
	c.e.Helper()
	for _, queue := range []bool{false, true} {
		r.Owner, r.Queue, r.Fair = c.newOwner(), queue, queue || r.Kind != driver.Mutex
		_, err := c.Try(c.e.ctx, r)
		if got, ok := errors.AsType[P](err); !ok || *got != *want {
			c.e.fatalf("a %v request with Queue %v returned %v, want %v", r.Kind, queue, err, want)
		}
		if c.release(driver.Hold{Name: r.Name, Kind: r.Kind, Owner: r.Owner, TTL: r.TTL, NotAfter: r.NotAfter}).Freed {
			c.e.errorf("Release returned Freed true after the request had failed")
		}
	}
}
