package drivertest

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

var queueing = promise{"queueing", []rule{
	{"order", "tickets are granted in order of arrival, and a repeated Try keeps its place", queueOrder},
	{"cancel", "Release removes a ticket without letting the next one pass the holder", queueCancel},
	{"expiry", "a ticket expires after one TTL without Try or Wait", queueExpiry},
	{"kept", "a ticket keeps its place while its owner waits for longer than the TTL", queueKept},
}}

// holdForQueue acquires a new lock. It skips the case if the store has no queue.
func (e *env) holdForQueue() *grant {
	e.Helper()
	if !e.profile.Queue {
		e.Skip("not applicable: the store has no queue")
	}
	return e.first.mustAcquire(e.newName(), e.longTTL)
}

// A ticket is a client's place in a queue.
type ticket struct {
	*client
	request driver.Request
}

// enqueue queues a new client for the lock that g holds.
func (e *env) enqueue(g *grant, ttl time.Duration) ticket {
	e.Helper()
	c := e.newClient()
	t := ticket{c, c.newRequest(g.Hold.Name, ttl)}
	t.request.Queue = true
	t.mustBeQueued()
	return t
}

func (t ticket) mustBeQueued() {
	t.e.Helper()
	switch _, b := t.try(t.request); {
	case b == nil:
		t.e.fatalf("a ticket was granted before its turn")
	case b.Position < 1:
		t.e.fatalf("Position is %d for a queued request", b.Position)
	}
}

func queueOrder(e *env) {
	g := e.holdForQueue()
	tickets := []ticket{e.enqueue(g, e.longTTL), e.enqueue(g, e.longTTL), e.enqueue(g, e.longTTL)}
	tickets[0].mustBeQueued()
	e.first.mustRelease(g.Hold)
	for i, t := range tickets {
		e.first.mustBeBusy(g.Hold.Name)
		for _, later := range tickets[i+1:] {
			later.mustBeQueued()
		}
		next := t.mustGrant(t.request)
		if next.First <= g.Last {
			e.errorf("token %d is not greater than the previous token %d", next.First, g.Last)
		}
		t.mustRelease(next.Hold)
		g = next
	}
	e.first.mustBeFree(g.Hold.Name)
}

func queueCancel(e *env) {
	g := e.holdForQueue()
	canceled, next := e.enqueue(g, e.longTTL), e.enqueue(g, e.longTTL)
	r := canceled.request
	canceled.release(driver.Hold{Name: r.Name, Kind: r.Kind, Owner: r.Owner, TTL: r.TTL, NotAfter: r.NotAfter})
	next.mustBeQueued()
	e.first.mustRelease(g.Hold)
	next.mustGrant(next.request)
}

func queueExpiry(e *env) {
	g := e.holdForQueue()
	end := timed(func() { e.enqueue(g, e.unit) }).add(e.unit)
	e.first.mustRelease(g.Hold)
	if next := e.first.mustAwait(g.Hold.Name, e.longTTL); next.at.from.After(e.deadlineFor(end)) {
		e.errorf("the lock was granted %s", formatOffset(next.at, end))
	}
}

func queueKept(e *env) {
	g := e.holdForQueue()
	first := e.enqueue(g, e.shortTTL)
	granted := make(chan error, 1)
	go func() {
		_, err := first.awaitRequest(e.ctx, first.request)
		granted <- err
	}()
	second := e.enqueue(g, e.longTTL)
	e.sleep(e.shortTTL + e.unit)
	e.first.mustRelease(g.Hold)
	second.mustBeQueued()
	if err := <-granted; err != nil {
		e.errorf("waiting for the lock failed: %v", err)
	}
}
