package drivertest

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// exclusiveKinds are the kinds that conflict with a reader.
var exclusiveKinds = []driver.Kind{driver.Write, driver.Mutex}

// newReadWriteName is like newName, but skips the case if the store has no read-write locks.
func (e *env) newReadWriteName() string {
	if !e.profile.Supports(driver.Read) {
		e.Skip("not applicable: the store has no read-write locks")
	}
	return e.newName()
}

// newFairRequest returns a request of the given kind that passes no ticket and leaves none.
func (c *client) newFairRequest(kind driver.Kind, name string, ttl time.Duration) driver.Request {
	r := c.newRequest(name, ttl)
	r.Kind, r.Fair = kind, true
	return r
}

// mustAcquireAs acquires name for a new owner without waiting.
func (c *client) mustAcquireAs(kind driver.Kind, name string, ttl time.Duration) *grant {
	c.e.Helper()
	g, b := c.try(c.newFairRequest(kind, name, ttl))
	if b != nil {
		c.e.fatalf("a %v request returned Busy with kind %v, want a grant", kind, b.Kind)
	}
	return g
}

// mustRefuse expects Busy for a new owner of each kind, and returns the last reply.
func (c *client) mustRefuse(name string, kinds ...driver.Kind) (b *busy) {
	c.e.Helper()
	for _, kind := range kinds {
		r := c.newFairRequest(kind, name, c.e.longTTL)
		r.Fair = kind != driver.Mutex // a store may have a shorter path for a plain mutex
		if _, b = c.try(r); b == nil {
			c.e.fatalf("a %v request was granted, want Busy", kind)
		}
	}
	return b
}

// enqueueAs queues a new owner for name.
func (c *client) enqueueAs(kind driver.Kind, name string, ttl time.Duration) ticket {
	c.e.Helper()
	t := ticket{c, c.newFairRequest(kind, name, ttl)}
	t.request.Queue = true
	t.mustBeQueued()
	return t
}

// mustWakeAll checks that change wakes all tickets and that each is then granted.
func (e *env) mustWakeAll(change func(), tickets ...ticket) (grants []*grant) {
	e.Helper()
	var waits []*waitCall
	for _, t := range tickets {
		waits = append(waits, t.wait())
	}
	changed := timed(change)
	for i, t := range tickets {
		e.mustWake(waits[i], changed)
		grants = append(grants, t.mustBeServed(changed))
	}
	return grants
}
