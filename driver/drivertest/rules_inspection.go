package drivertest

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

var inspection = promise{"inspection", []rule{
	{"hold", "Inspect reports the owner, kind and token of a hold", inspectHold},
	{"time", "Inspect reports a hold's start time and remaining TTL", inspectTime},
	{"client", "Inspect reports the holder's client if the store records clients", inspectClient},
	{"all", "Inspect with an empty name returns all holds, sorted by name", inspectAll},
	{"live", "Inspect returns only live holds and creates nothing", inspectLive},
	{"rest", "Inspect reports a tombstone as Resting", inspectRest},
	{"break", "Inspect reports a revoked hold as Revoked", inspectBreak},
	{"waiters", "Inspect reports the number of waiters, or -1 if it is unknown", inspectWaiters},
}}

// inspect returns the holds of name.
func (c *client) inspect(name string) []driver.Holding {
	c.e.Helper()
	hs, err := c.Inspect(c.e.ctx, name)
	if err != nil {
		c.e.fatalf("Inspect(%q) failed: %v", name, err)
	}
	return hs
}

// inspectOne is like inspect but expects exactly one hold.
func (c *client) inspectOne(name string) driver.Holding {
	c.e.Helper()
	hs := c.inspect(name)
	if len(hs) != 1 || hs[0].Name != name {
		c.e.fatalf("Inspect(%q) returned %+v, want exactly one hold with that name", name, hs)
	}
	return hs[0]
}

func inspectHold(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	e.first.mustAcquire(e.newName(), e.longTTL)
	for _, c := range []*client{e.first, other} {
		h := c.inspectOne(name)
		if h.Owner != g.Hold.Owner || h.Kind != driver.Mutex || h.Token != g.Hold.Token || h.Resting || h.Revoked {
			e.errorf("Inspect returned %+v for the hold %+v", h, g.Hold)
		}
	}
}

func inspectTime(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	e.sleep(e.unit / 2)
	var h driver.Holding
	at := timed(func() { h = other.inspectOne(name) })
	if end := at.add(h.Left); !e.profile.Has(driver.SessionTTL) && !e.overlaps(end, g.at.add(e.longTTL)) {
		e.errorf("Left is %v, which puts the expiry %s", h.Left, formatOffset(end, g.at.add(e.longTTL)))
	}
	since := interval{h.Since, h.Since}
	late := min(e.slack, e.unit+at.to.Sub(at.from)) // Since may be late by the latency of the reply that carried the store's time
	if !h.Since.IsZero() && (e.before(since, g.at) || e.before(g.at.add(late), since)) {
		e.errorf("Since is %s", formatOffset(since, g.at))
	}
}

func inspectClient(e *env) {
	name, other := e.newName(), e.newClient()
	e.first.mustAcquire(name, e.longTTL)
	if got := other.inspectOne(name).Client; got.ID != "" && got.ID != e.first.info.ID {
		e.errorf("Client.ID is %q, want %q", got.ID, e.first.info.ID)
	}
}

func inspectAll(e *env) {
	other := e.newClient()
	var want []string
	for _, c := range []*client{other, e.first, other, e.first} {
		name := e.newName()
		c.mustAcquire(name, e.longTTL)
		want = append(want, name)
	}
	slices.Sort(want)
	got := e.listNames()
	for pause := e.unit / 20; !slices.Equal(got, want) && pause <= 4*e.shortTTL; pause *= 2 {
		e.sleep(pause) // a new hold may be listed after a short delay
		got = e.listNames()
	}
	if !slices.Equal(got, want) {
		e.errorf("Inspect listed %q, want %q", got, want)
	}
}

// listNames returns the lock names of this case that Inspect lists.
func (e *env) listNames() (names []string) {
	e.Helper()
	for _, h := range e.first.inspect("") {
		if strings.HasPrefix(h.Name, "drivertest/"+e.id+"/") {
			names = append(names, h.Name)
		}
	}
	return names
}

func inspectLive(e *env) {
	name, other := e.newName(), e.newClient()
	e.checkHoldCount(other, name, 0)
	e.first.mustBeFree(name)
	e.checkHoldCount(other, name, 0)
	g := e.first.mustAcquire(name, e.unit)
	e.awaitExpiry(other, g)
	e.checkHoldCount(other, name, 0)
	e.first.mustAcquire(name, e.longTTL)
	e.checkHoldCount(other, name, 1)
}

// checkHoldCount checks that Inspect returns n holds for name.
func (e *env) checkHoldCount(c *client, name string, n int) {
	e.Helper()
	if hs := c.inspect(name); len(hs) != n {
		e.errorf("Inspect returned %+v, want %d holds", hs, n)
	}
}

func inspectRest(e *env) {
	name, other := e.newName(), e.newClient()
	g, end := e.newTombstone(name, e.longTTL, e.longTTL/2)
	var h driver.Holding
	at := timed(func() { h = other.inspectOne(name) })
	if !h.Resting || h.Token != g.Hold.Token {
		e.errorf("Inspect returned %+v for the tombstone of %+v", h, g.Hold)
	}
	if !e.overlaps(at.add(h.Left), end) {
		e.errorf("Left is %v, which puts the expiry %s", h.Left, formatOffset(at.add(h.Left), end))
	}
}

func inspectBreak(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	e.mustBreak(other, g, false)
	if h := other.inspectOne(name); !h.Revoked || h.Token != g.Hold.Token {
		e.errorf("Inspect returned %+v for the revoked hold %+v", h, g.Hold)
	}
}

func inspectWaiters(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	if e.profile.Queue || e.profile.LooseQueue { // such a store counts tickets
		e.enqueue(g, e.longTTL)
		if n := other.inspectOne(name).Waiters; n != 1 && n != -1 {
			e.errorf("Waiters is %d with one ticket, want 1 or -1", n)
		}
		return
	}
	r := other.newRequest(name, e.longTTL)
	w := other.startWaitFor(e.ctx, other.mustBeBusy(name), r)
	defer beginWait(other.Store, name, r.Owner)()
	// A store may record only the waits that last.
	for pause := e.unit / 20; pause <= max(4*e.shortTTL, 10*time.Second); pause *= 2 {
		if n := e.first.inspectOne(name).Waiters; n == -1 || n == 1 {
			return
		}
		select {
		case <-w.done: // Wait returned to poll
			w = other.startWaitFor(e.ctx, other.mustBeBusy(name), r)
		case <-time.After(pause):
		}
	}
	e.errorf("Waiters is %d, want 1 or -1", e.first.inspectOne(name).Waiters)
}
