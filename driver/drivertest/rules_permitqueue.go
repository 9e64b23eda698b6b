package drivertest

import (
	"slices"

	"github.com/holdfast-go/holdfast/driver"
)

var permitQueue = promise{"permit_queue", []rule{
	{"no-passing", "a request that would fit does not pass a larger ticket", brief(permitNoPassing)},
	{"order", "a release wakes the tickets at the front that fit, and no later ticket is granted", brief(permitOrder)},
	{"watched", "a release wakes the watchers of the tickets at the front that fit", watched(brief(permitOrder))},
	{"any-holder", "the release of any hold wakes the first ticket", permitAnyHolder},
	{"ticket-leaves", "tickets that fit proceed when the ticket before them is released or expires", brief(permitTicketLeaves)},
	{"tickets", "Tickets returns the waiting owners and their permits in order of arrival", brief(permitTickets)},
}}

func permitNoPassing(e *env) {
	s, other := e.newSemaphore(3), e.newClient()
	a, b := e.first.mustTake(s, 1, e.longTTL), e.first.mustTake(s, 1, e.longTTL)
	large := other.enqueueFor(s, 3, e.longTTL)
	e.first.mustLack(s, 1)
	small := e.first.enqueueFor(s, 1, e.longTTL)
	e.first.mustRelease(a.Hold)
	small.mustBeQueued()
	large.mustBeQueued()
	g := e.mustWakeAll(func() { e.first.mustRelease(b.Hold) }, large)[0]
	e.checkTokenAbove(g, b.Last)
	e.checkTokenAbove(e.mustWakeAll(func() { large.mustRelease(g.Hold) }, small)[0], g.Last)
}

func permitOrder(e *env) {
	s, other := e.newSemaphore(5), e.newClient()
	g := e.first.mustTake(s, 5, e.longTTL)
	front := []ticket{other.enqueueFor(s, 1, e.longTTL), e.first.enqueueFor(s, 2, e.longTTL), other.enqueueFor(s, 1, e.longTTL)}
	next, last := e.first.enqueueFor(s, 2, e.longTTL), other.enqueueFor(s, 1, e.longTTL)
	slices.Reverse(front) // a ticket must not wait for those before it that fit too
	grants := e.mustWakeAll(func() { e.first.mustRelease(g.Hold) }, front...)
	last.mustBeQueued()
	next.mustBeQueued()
	e.mustWakeAll(func() { front[1].mustRelease(grants[1].Hold) }, last, next)
	other.mustHaveFree(s, 0)
}

func permitAnyHolder(e *env) {
	other := e.newClient()
	for i := range 3 {
		s := e.newSemaphore(3)
		holds := []*grant{e.first.mustTake(s, 1, e.longTTL), e.first.mustTake(s, 1, e.longTTL), e.first.mustTake(s, 1, e.longTTL)}
		first, second := other.enqueueFor(s, 1, e.longTTL), e.first.enqueueFor(s, 1, e.longTTL)
		e.mustWakeAll(func() { e.first.mustRelease(holds[i].Hold) }, first)
		e.mustWakeAll(func() { e.first.mustRelease(holds[(i+1)%3].Hold) }, second)
	}
}

func permitTicketLeaves(e *env) {
	s, other := e.newSemaphore(4), e.newClient()
	e.first.mustTake(s, 1, e.longTTL)
	large := other.enqueueFor(s, 4, e.longTTL)
	e.mustWakeAll(large.cancel, e.first.enqueueFor(s, 1, e.longTTL), other.enqueueFor(s, 1, e.longTTL))

	end := timed(func() { other.enqueueFor(s, 2, e.unit) }).add(e.ticketLife())
	e.first.newPermitTicket(s, 1, e.longTTL).mustBeServed(end)
}

func permitTickets(e *env) {
	s, other := e.newSemaphore(3), e.newClient()
	check := func(want []ticket) {
		matches := func(got driver.Ticket, t ticket) bool {
			return got.Owner == t.request.Owner && got.Kind == driver.Permit && got.Permits == t.request.Permits && !got.Foreign
		}
		if got := other.tickets(s.name); !slices.EqualFunc(got, want, matches) {
			e.fatalf("Tickets returned %+v, want %d tickets in order of arrival", got, len(want))
		}
	}
	g := e.first.mustTake(s, 3, e.longTTL)
	check(nil)
	var queue []ticket
	for i, n := range []int{2, 1, 3, 1} {
		queue = append(queue, []*client{other, e.first}[i%2].enqueueFor(s, n, e.longTTL))
	}
	queue[0].mustBeQueued()
	check(queue)
	queue[1].cancel()
	e.mustWakeAll(func() { e.first.mustRelease(g.Hold) }, queue[0])
	check(queue[2:])
}
