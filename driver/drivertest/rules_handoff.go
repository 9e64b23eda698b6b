package drivertest

import "time"

// These rules also hold for a queue without direct hand-off.
var handoff = promise{"handoff", []rule{
	{"validity", "the validity of a grant to a ticket does not outlast the hold", handoffValidity},
	{"confirm", "a Try without Handoff returns the same hold with the whole TTL", handoffConfirm},
	{"expired", "a notification grants nothing after its hold has expired", handoffExpired},
	{"stale", "a notification grants nothing after its owner has queued again", handoffStale},
	{"cancel", "Release gives up a ticket that was granted, and the next ticket is served", brief(handoffCancel)},
	{"duplicates", "repeated requests neither grant a second ticket nor leave one behind", brief(handoffDuplicates)},
	{"floor", "the token of a grant to a ticket is greater than Request.Floor", handoffFloor},
}}

// end returns the time until which the store promises the hold.
func (g *grant) end() time.Time { return g.Validity.Sent.Add(g.Validity.TTL) }

func handoffValidity(e *env) {
	g := e.holdForQueue()
	t := e.enqueue(g, e.longTTL)
	w := t.wait()
	e.sleep(e.unit / 2) // separates the request, the notification and its use
	e.mustWake(w, timed(func() { e.first.mustRelease(g.Hold) }))
	e.sleep(e.unit / 2)
	next := t.mustGrant(t.handoff())
	b := e.first.mustBeHeldBy(g.Hold.Name, t.request.Owner)
	if over := next.end().Sub(b.expiry().to); !e.hidesExpiry(b) && over > e.tolerance() {
		e.errorf("the Validity outlasts the hold by %v", over)
	}
	v, at := t.mustRenew(next.Hold, e.longTTL)
	e.checkValidity(v, at, e.longTTL, e.first.mustBeBusy(g.Hold.Name))
	t.mustRelease(next.Hold)
}

func handoffConfirm(e *env) {
	for _, notified := range []bool{true, false} {
		g := e.holdForQueue()
		t := e.newClient().newTicket(g.Hold.Name, e.longTTL)
		t.succeed(g)
		r := t.request
		r.Handoff = notified
		next := t.mustGrant(r)
		confirmed := next
		if notified {
			confirmed = t.mustGrant(t.request)
		}
		if confirmed.Hold.Token != next.Hold.Token {
			e.errorf("the token changed from %d to %d", next.Hold.Token, confirmed.Hold.Token)
		}
		e.checkValidity(confirmed.Validity, confirmed.at, e.longTTL, e.first.mustBeBusy(r.Name))
	}
}

// missTurn returns a ticket that was woken but did not use its turn, and the grant that
// another owner got afterwards.
func (e *env) missTurn() (ticket, *grant) {
	g := e.holdForQueue()
	t := e.newClient().newTicket(g.Hold.Name, e.unit)
	t.succeed(g)
	return t, e.first.mustAwait(g.Hold.Name, e.longTTL)
}

// checkNoHandoff checks that t gets no validity that overlaps the hold of g.
func (e *env) checkNoHandoff(t ticket, g *grant) {
	e.Helper()
	if stale, _ := t.try(t.handoff()); stale != nil && stale.end().After(g.at.to.Add(e.tolerance())) {
		e.errorf("Try returned a grant that is valid for %v after another owner's grant", stale.end().Sub(g.at.to))
	}
	e.first.mustRenew(g.Hold, e.longTTL)
}

func handoffExpired(e *env) { e.checkNoHandoff(e.missTurn()) }

func handoffStale(e *env) {
	t, g := e.missTurn()
	t.mustBeQueued()
	e.checkNoHandoff(t, g)
	freed := timed(func() { e.first.mustRelease(g.Hold) })
	e.checkTokenAbove(t.mustBeServed(freed), g.Last)
}

func handoffCancel(e *env) {
	g := e.holdForQueue()
	first, second := e.enqueue(g, e.longTTL), e.enqueue(g, e.longTTL)
	first.succeed(g)
	w := second.wait()
	e.mustWake(w, timed(first.cancel))
	next := second.mustGrant(second.handoff())
	first.cancel()
	second.mustRelease(next.Hold)
	e.first.mustHaveNoTickets(g.Hold.Name)
}

func handoffDuplicates(e *env) {
	g := e.holdForQueue()
	first, second := e.enqueue(g, e.longTTL), e.enqueue(g, e.longTTL)
	first.succeed(g)
	e.first.release(g.Hold)
	second.mustBeQueued()
	next := first.mustGrant(first.handoff())
	first.mustGrant(first.request)
	e.first.release(g.Hold)
	e.first.checkGone(g.Hold)
	second.mustBeQueued()
	first.mustRelease(next.Hold)
	second.mustRelease(second.mustGrant(second.handoff()).Hold)
	e.first.mustHaveNoTickets(g.Hold.Name)
}

func handoffFloor(e *env) {
	g := e.holdForQueue()
	t := e.newClient().newTicket(g.Hold.Name, e.longTTL)
	t.request.Floor = g.Last + 1_000_000_000 // ahead of tokens that follow a clock
	t.succeed(g)
	e.checkTokenAbove(t.mustGrant(t.handoff()), t.request.Floor)
}
