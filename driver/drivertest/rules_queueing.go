package drivertest

import (
	"context"
	"slices"
	"sync"
	"time"
)

var queueing = promise{"queueing", []rule{
	{"order", "tickets are granted in order of arrival, and a repeated Try keeps its place", brief(queueOrder)},
	{"cancel", "Release removes a ticket without letting the next one pass the holder", queueCancel},
	{"expiry", "a ticket expires without Try or Wait", queueExpiry},
	{"kept", "a ticket keeps its place while its owner waits for longer than the TTL", queueKept},
	{"one-client", "each of a client's tickets has its own place and is woken in its turn", queueOneClient},
	{"fair-try", "a fair request without Queue passes no ticket and leaves none", brief(queueFairTry)},
	{"rest", "the first ticket is served when a tombstone expires, and not before", brief(queueRest)},
	{"break", "the first ticket is served after a forced release", brief(queueBreak)},
	{"too-late", "a Try that arrives after NotAfter leaves no ticket", queueTooLate},
}}

func queueOrder(e *env) {
	g := e.holdForQueue()
	tickets := []ticket{e.enqueue(g, e.longTTL), e.enqueue(g, e.longTTL), e.enqueue(g, e.longTTL)}
	tickets[0].mustBeQueued()
	e.first.mustRelease(g.Hold)
	for i, t := range tickets {
		if e.profile.Queue {
			e.first.mustBeBusy(g.Hold.Name)
		}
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
	e.first.mustHaveNoTickets(g.Hold.Name)
}

func queueCancel(e *env) {
	g := e.holdForQueue()
	canceled, next := e.enqueue(g, e.longTTL), e.enqueue(g, e.longTTL)
	canceled.cancel()
	next.mustBeQueued()
	e.first.mustRelease(g.Hold)
	next.mustGrant(next.request)
}

func queueExpiry(e *env) {
	g := e.holdForQueue()
	end := timed(func() { e.enqueue(g, e.unit) }).add(e.ticketLife())
	e.first.mustRelease(g.Hold)
	e.first.newTicket(g.Hold.Name, e.longTTL).mustBeServed(end)
}

func queueKept(e *env) {
	g := e.holdForQueue()
	start := time.Now()
	first := e.enqueue(g, e.shortTTL)
	granted := make(chan error, 1)
	go func() {
		_, err := first.awaitRequest(e.ctx, first.request)
		granted <- err
	}()
	second := e.enqueue(g, e.longTTL)
	stalled := time.Since(start)
	stalled += e.sleepAndProbe(g.Hold.Name, e.shortTTL+e.unit)
	// A ticket may have only half of its TTL left when a stall begins.
	now := time.Now()
	e.beforeExpiry(interval{now, now}.add(e.shortTTL/2-stalled), func() {
		e.first.mustRelease(g.Hold)
		second.mustBeQueued()
		if err := <-granted; err != nil {
			e.fatalf("waiting for the lock failed: %v", err)
		}
	})
}

func queueOneClient(e *env) {
	const count, canceled = 12, 5
	g := e.holdForQueue()
	clients := []*client{e.first, e.first, e.newClient()}
	tickets := make([]ticket, count)
	// Nothing refreshes the tickets until their owners wait.
	expiry := time.Now().Add(e.ticketLife())
	for i := range tickets {
		tickets[i] = clients[i%len(clients)].newTicket(g.Hold.Name, e.longTTL)
		tickets[i].request.Fair = true
		tickets[i].mustBeQueued()
	}
	tickets[canceled].cancel()
	tickets[0].cancel()
	tickets = slices.Delete(tickets, canceled, canceled+1)[1:]

	grants := make(chan *grant, count)
	ctx, cancel := context.WithCancel(e.ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	for _, t := range slices.Backward(tickets) {
		wg.Go(func() {
			g, err := t.awaitRequest(ctx, t.request)
			if err != nil {
				e.Logf("waiting for the lock failed: %v", err)
				g = nil
			}
			grants <- g
		})
	}
	e.sleep(e.unit / 20)
	freed := timed(func() { e.first.mustRelease(g.Hold) })
	released := freed.to
	for i, t := range tickets {
		next := <-grants
		if next == nil || next.Hold.Owner != t.request.Owner {
			if next != nil && released.After(expiry) {
				e.skipIfPast(expiry, "a ticket has lost its place")
			}
			e.fatalf("ticket %d was not the next to be granted, %v after the release was confirmed", i+1, time.Since(freed.to))
		}
		if next.at.from.After(e.deadlineFor(freed)) {
			e.fatalf("ticket %d was granted %s", i+1, formatOffset(next.at, freed))
		}
		e.checkTokenAbove(next, g.Last)
		g, freed = next, timed(func() { t.mustRelease(next.Hold) })
	}
	e.first.mustHaveNoTickets(g.Hold.Name)
}

func queueFairTry(e *env) {
	g := e.holdForQueue()
	t := e.enqueue(g, e.longTTL)
	check := func(c *client) {
		r := c.newRequest(g.Hold.Name, e.longTTL)
		r.Fair = true
		if _, b := c.try(r); b == nil {
			e.fatalf("the request passed a ticket")
		}
	}
	check(e.first)
	e.first.mustRelease(g.Hold)
	check(e.first)
	check(t.client)
	t.mustRelease(t.mustGrant(t.request).Hold)
	e.first.mustHaveNoTickets(g.Hold.Name)
}

// queueRest also covers a hold that expires, which no request announces either.
func queueRest(e *env) {
	g := e.holdForQueue()
	first, second := e.enqueue(g, e.longTTL), e.enqueue(g, e.longTTL)
	end := e.first.releaseWithRest(g.Hold, e.unit)
	next := first.mustBeServed(end)
	if e.before(next.at, end) {
		e.errorf("the lock was granted %s", formatOffset(next.at, end))
	}
	third := e.enqueue(g, e.longTTL)
	end = first.releaseWithRest(next.Hold, e.unit)
	e.sleepPast(end)
	third.mustBeQueued()
	second.mustBeServed(end)
}

func queueBreak(e *env) {
	g := e.holdForQueue()
	first, second := e.enqueue(g, e.longTTL), e.enqueue(g, e.longTTL)
	w := first.wait()
	e.mustWake(w, timed(func() { e.mustBreak(e.first, g, true) }))
	second.mustBeQueued()
	e.checkTokenAbove(first.mustGrant(first.handoff()), g.Last)
}

func queueTooLate(e *env) {
	e.skipIfDirect()
	g := e.holdForQueue()
	t := e.enqueue(g, e.longTTL)
	t.cancel()
	t.request.NotAfter = time.Now().Add(-e.unit)
	if _, err := t.Try(e.ctx, t.request); err == nil {
		e.fatalf("the late Try was granted")
	}
	e.first.mustRelease(g.Hold)
	e.first.mustHaveNoTickets(g.Hold.Name)
}
