package drivertest

import (
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

var tickets = promise{"tickets", []rule{
	{"order", "Tickets returns the waiting owners and their kinds in order of arrival", brief(ticketsOrder)},
	{"expiry", "Tickets omits expired tickets", ticketsExpiry},
}}

// tickets returns the queue of name.
func (c *client) tickets(name string) []driver.Ticket {
	c.e.Helper()
	ts, err := c.Tickets(c.e.ctx, name)
	if err != nil {
		c.e.fatalf("Tickets(%q) failed: %v", name, err)
	}
	return ts
}

func ticketsOrder(e *env) {
	g, other := e.holdForQueue(), e.newClient()
	name := g.Hold.Name
	check := func(name string, want []ticket) {
		matches := func(got driver.Ticket, t ticket) bool {
			return got.Owner == t.request.Owner && got.Kind == t.request.Kind && !got.Foreign &&
				(got.Client.ID == "" || got.Client.ID == t.info.ID)
		}
		if got := other.tickets(name); !slices.EqualFunc(got, want, matches) {
			e.fatalf("Tickets returned %+v, want %d tickets in order of arrival", got, len(want))
		}
	}
	check(e.newName(), nil)
	check(name, nil)
	var queue []ticket
	for i, kind := range []driver.Kind{driver.Write, driver.Read, driver.Mutex, driver.Read, driver.Mutex, driver.Mutex} {
		if e.profile.Supports(kind) {
			queue = append(queue, []*client{other, e.first}[i%2].enqueueAs(kind, name, e.longTTL))
		}
	}
	queue[0].mustBeQueued()
	check(name, queue)
	queue[1].cancel()
	e.mustWakeAll(func() { e.first.mustRelease(g.Hold) }, queue[0])
	check(name, queue[2:])
}

func ticketsExpiry(e *env) {
	g := e.holdForQueue()
	e.first.tickets(g.Hold.Name)
	end := timed(func() { e.enqueue(g, e.unit) }).add(e.ticketLife())
	live := e.enqueue(g, e.longTTL)
	e.sleep(e.unit)
	for live.mustBeQueued(); len(e.first.tickets(g.Hold.Name)) != 1; live.mustBeQueued() {
		if time.Now().After(e.deadlineFor(end)) {
			e.fatalf("Tickets returned %+v, want one ticket", e.first.tickets(g.Hold.Name))
		}
		e.sleep(e.unit / 2)
	}
}
