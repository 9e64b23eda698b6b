package drivertest

import (
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

var sharing = promise{"sharing", []rule{
	{"readers", "readers hold a lock together, and exclude writers and mutexes until the last one releases it", shareReaders},
	{"exclusive", "a writer or a mutex excludes every other owner", shareExclusive},
	{"tokens", "all kinds of one name share a growing sequence of tokens", shareTokens},
	{"race", "a writer never holds the lock beside another owner", shareRace},
	{"expiry", "a reader expires on its own, although another one renews", shareExpiry},
	{"longest", "a reader's grant and release do not shorten another reader's hold", shareLongest},
	{"renewal", "a renewal keeps a reader or a writer beyond its first TTL", shareRenewal},
	{"duplicates", "a repeated Try or Release takes effect once", shareDuplicates},
	{"too-late", "a Try that arrives after NotAfter is refused", shareTooLate},
	{"writer-waits", "a waiting writer or mutex holds back new readers, and is woken by the last release", brief(shareWriterWaits)},
	{"order", "the readers at the front of the queue are woken together, and later ones wait for the next writer", brief(shareOrder)},
	{"watched", "the watchers of the readers at the front of the queue are woken together", watched(brief(shareOrder))},
	{"writer-leaves", "readers proceed when the ticket before them is released or expires", brief(shareWriterLeaves)},
	{"inspection", "Inspect returns one hold for each reader", brief(shareInspection)},
	{"break", "Break ends only the given reader", shareBreak},
}}

func shareReaders(e *env) {
	name, other := e.newReadWriteName(), e.newClient()
	clients := []*client{e.first, other, e.first}
	var readers []*grant
	for _, c := range clients {
		readers = append(readers, c.mustAcquireAs(driver.Read, name, e.longTTL))
	}
	for i, c := range clients {
		for _, kind := range exclusiveKinds {
			b := other.mustRefuse(name, kind)
			if b.Kind != driver.Read || !slices.ContainsFunc(readers[i:], func(g *grant) bool { return g.Hold.Owner == b.Owner }) {
				e.errorf("Busy has kind %v and owner %q, want one of the readers", b.Kind, b.Owner)
			}
		}
		c.mustRelease(readers[i].Hold)
	}
	other.mustAcquireAs(driver.Write, name, e.longTTL)
}

func shareExclusive(e *env) {
	name, other := e.newReadWriteName(), e.newClient()
	for _, kind := range exclusiveKinds {
		g := e.first.mustAcquireAs(kind, name, e.longTTL)
		for _, c := range []*client{other, e.first} {
			if b := c.mustRefuse(name, driver.Mutex, driver.Write, driver.Read); b.Kind != kind || b.Owner != g.Hold.Owner {
				e.errorf("Busy has kind %v and owner %q, want the %v hold of %q", b.Kind, b.Owner, kind, g.Hold.Owner)
			}
		}
		e.first.mustRelease(g.Hold)
	}
	e.newTombstone(name, e.longTTL, e.longTTL/2)
	other.mustRefuse(name, driver.Write, driver.Read)
}

func shareTokens(e *env) {
	name, clients := e.newReadWriteName(), []*client{e.first, e.newClient()}
	var last int64
	for _, kinds := range [][]driver.Kind{
		{driver.Read, driver.Read, driver.Read}, {driver.Write}, {driver.Mutex}, {driver.Read, driver.Read}, {driver.Mutex}, {driver.Write},
	} {
		var grants []*grant
		for i, kind := range kinds {
			grants = append(grants, clients[i%2].mustAcquireAs(kind, name, e.longTTL))
			last = e.checkTokenAbove(grants[i], last)
		}
		for i, g := range slices.Backward(grants) { // the lowest token is released last
			clients[i%2].mustRelease(g.Hold)
		}
	}
}

func shareRace(e *env) {
	const rounds, writer = 5, 1000
	name := e.newReadWriteName()
	var turn, inside atomic.Int64 // inside counts 1 for a reader
	runConcurrently(e, func(c *client) {
		for range rounds {
			kind := []driver.Kind{driver.Read, driver.Write, driver.Read, driver.Read, driver.Mutex}[turn.Add(1)%5]
			r := c.newFairRequest(kind, name, e.longTTL)
			r.Queue = true
			g, err := c.awaitRequest(e.ctx, r)
			if err != nil {
				e.errorf("waiting for the lock failed: %v", err)
				return
			}
			weight := int64(writer)
			if kind == driver.Read {
				weight = 1
			}
			if inside.Add(weight) > writer {
				e.errorf("a %v request was granted beside a conflicting hold", kind)
			}
			sleep(e.ctx, e.unit/1000)
			inside.Add(-weight)
			if rel, err := c.Release(e.ctx, g.Hold); err != nil || !rel.Freed {
				e.errorf("Release of a live hold returned %+v, %v; want Freed true", rel, err)
			}
		}
	})
}

// awaitHolders waits until name has n holds, which a store with lazy expiry needs.
func (e *env) awaitHolders(name string, n int, due interval) {
	e.Helper()
	e.sleepPast(due)
	for len(e.first.inspect(name)) != n {
		if time.Now().After(e.deadlineFor(due)) {
			e.fatalf("Inspect returned %+v, want %d holds", e.first.inspect(name), n)
		}
		e.sleep(e.unit / 10)
	}
}

func shareExpiry(e *env) {
	name, other := e.newReadWriteName(), e.newClient()
	live := e.first.mustAcquireAs(driver.Read, name, e.longTTL/2)
	dead := other.mustAcquireAs(driver.Read, name, e.unit)
	e.first.mustRenew(live.Hold, e.longTTL)
	e.awaitHolders(name, 1, dead.at.add(e.unit))
	other.checkGone(dead.Hold)
	other.mustRefuse(name, exclusiveKinds...)
	if other.release(dead.Hold).Freed {
		e.errorf("Release of an expired reader returned Freed true, want false")
	}
	other.mustRefuse(name, exclusiveKinds...)

	// The lock is free when the remaining reader expires, not when the released one would have.
	dead = other.mustAcquireAs(driver.Read, name, e.unit)
	e.first.mustRelease(live.Hold)
	e.checkGrantedAt(e.first.mustAwait(name, e.longTTL), dead.at.add(e.unit))
}

func shareLongest(e *env) {
	name, other := e.newReadWriteName(), e.newClient()
	long := e.first.mustAcquireAs(driver.Read, name, e.longTTL)
	other.mustRelease(other.mustAcquireAs(driver.Read, name, e.longTTL/2).Hold)
	short := other.mustAcquireAs(driver.Read, name, e.unit)
	e.sleepPast(short.at.add(e.unit))
	other.mustRefuse(name, exclusiveKinds...)
	e.first.mustRenew(long.Hold, e.longTTL)
}

func shareRenewal(e *env) {
	var grants []*grant
	for _, kind := range []driver.Kind{driver.Read, driver.Write} {
		g := e.first.mustAcquireAs(kind, e.newReadWriteName(), e.shortTTL)
		e.beforeExpiry(g.at.add(e.shortTTL), func() { e.first.mustRenew(g.Hold, e.longTTL) })
		e.first.mustRenew(g.Hold, e.unit) // must not shorten it
		grants = append(grants, g)
	}
	e.sleepPast(grants[1].at.add(e.shortTTL))
	other := e.newClient()
	for _, g := range grants {
		other.mustRefuse(g.Hold.Name, exclusiveKinds...)
		e.first.mustRelease(g.Hold)
	}
}

func shareDuplicates(e *env) {
	name, other := e.newReadWriteName(), e.newClient()
	sendTwice := func(kind driver.Kind, between func()) *grant {
		r := e.first.newFairRequest(kind, name, e.longTTL)
		g := e.first.mustGrant(r)
		between()
		if again := e.first.mustGrant(r); again.Hold.Token != g.Hold.Token {
			e.errorf("a repeated %v request got token %d, want %d", kind, again.Hold.Token, g.Hold.Token)
		}
		return g
	}
	var second *grant
	var writer ticket
	g := sendTwice(driver.Read, func() {
		second = other.mustAcquireAs(driver.Read, name, e.longTTL)
		writer = other.enqueueAs(driver.Write, name, e.longTTL)
	})
	writer.cancel()
	e.first.mustRelease(g.Hold)
	if e.first.release(g.Hold).Freed {
		e.errorf("a repeated Release returned Freed true, want false")
	}
	e.first.checkGone(g.Hold)
	other.mustRefuse(name, exclusiveKinds...)
	other.mustRelease(second.Hold)

	w := sendTwice(driver.Write, func() { e.first.release(g.Hold) })
	other.mustRefuse(name, driver.Read)
	w.Hold.Token, w.Hold.Proof = 0, nil // as after a lost reply
	e.first.mustRelease(w.Hold)
	other.mustBeFree(name)
}

func shareTooLate(e *env) {
	e.skipIfDirect()
	name := e.newReadWriteName()
	sendLate := func(kind driver.Kind) {
		r := e.first.newFairRequest(kind, name, e.longTTL)
		r.NotAfter = time.Now().Add(-e.unit)
		e.checkRefusedLate(r)
	}
	sendLate(driver.Write)
	sendLate(driver.Read)
	g := e.first.mustAcquireAs(driver.Read, name, e.longTTL)
	sendLate(driver.Read)
	e.first.mustRelease(g.Hold)
	e.newClient().mustBeFree(name)
}

func shareWriterWaits(e *env) {
	other := e.newClient()
	for _, kind := range exclusiveKinds {
		name := e.newReadWriteName()
		a, b := e.first.mustAcquireAs(driver.Read, name, e.longTTL), e.first.mustAcquireAs(driver.Read, name, e.longTTL)
		writer := other.enqueueAs(kind, name, e.longTTL)
		if busy := e.first.mustRefuse(name, driver.Read); busy.Kind != driver.Read {
			e.errorf("Busy has kind %v, want that of the readers who hold the lock", busy.Kind)
		}
		e.first.mustRenew(a.Hold, e.longTTL)
		e.first.mustRelease(b.Hold)
		writer.mustBeQueued()
		g := e.mustWakeAll(func() { e.first.mustRelease(a.Hold) }, writer)[0]
		e.checkTokenAbove(g, b.Last)
		if busy := e.first.mustRefuse(name, driver.Read); busy.Kind != kind {
			e.errorf("Busy has kind %v, want %v", busy.Kind, kind)
		}
	}
}

func shareOrder(e *env) {
	other := e.newClient()
	for _, kind := range exclusiveKinds {
		name := e.newReadWriteName()
		g := e.first.mustAcquireAs(kind, name, e.longTTL)
		var front []ticket
		for _, c := range []*client{other, e.first, other} {
			front = append(front, c.enqueueAs(driver.Read, name, e.longTTL))
		}
		writer, last := e.first.enqueueAs(driver.Write, name, e.longTTL), other.enqueueAs(driver.Read, name, e.longTTL)
		slices.Reverse(front) // a reader must not wait for the readers before it
		readers := e.mustWakeAll(func() { e.first.mustRelease(g.Hold) }, front...)
		highest := g.Last
		for i, r := range readers {
			highest = max(highest, e.checkTokenAbove(r, g.Last))
			writer.mustBeQueued()
			last.mustBeQueued()
			front[i].mustRelease(r.Hold)
		}
		last.mustBeQueued()
		g = writer.mustBeServed(timed(func() {}))
		highest = e.checkTokenAbove(g, highest)
		e.checkTokenAbove(e.mustWakeAll(func() { writer.mustRelease(g.Hold) }, last)[0], highest)
	}
}

func shareWriterLeaves(e *env) {
	name, other := e.newReadWriteName(), e.newClient()
	e.first.mustAcquireAs(driver.Read, name, e.longTTL)
	writer := other.enqueueAs(driver.Write, name, e.longTTL)
	e.mustWakeAll(writer.cancel, e.first.enqueueAs(driver.Read, name, e.longTTL), other.enqueueAs(driver.Read, name, e.longTTL))

	end := timed(func() { other.enqueueAs(driver.Write, name, e.unit) }).add(e.ticketLife())
	reader := ticket{e.first, e.first.newFairRequest(driver.Read, name, e.longTTL)}
	reader.request.Queue = true
	reader.mustBeServed(end)
}

// awaitListed waits until the list of all locks has n holds of name, and no others.
func (e *env) awaitListed(name string, n int) {
	e.Helper()
	want := slices.Repeat([]string{name}, n)
	for pause := e.unit / 20; !slices.Equal(e.listNames(), want); pause *= 2 {
		if pause > 4*e.shortTTL {
			e.fatalf("Inspect listed %q, want %q", e.listNames(), want)
		}
		e.sleep(pause) // a new hold may be listed after a short delay
	}
}

func shareInspection(e *env) {
	name, other := e.newReadWriteName(), e.newClient()
	check := func(kind driver.Kind, grants ...*grant) {
		matches := func(h driver.Holding, g *grant) bool {
			return h.Name == name && h.Kind == kind && h.Owner == g.Hold.Owner && h.Token == g.Hold.Token && !h.Foreign
		}
		if hs := other.inspect(name); !slices.EqualFunc(hs, grants, matches) {
			e.errorf("Inspect returned %+v, want %d holds of kind %v in order of their tokens", hs, len(grants), kind)
		}
		e.awaitListed(name, len(grants))
	}
	g := e.first.mustAcquireAs(driver.Write, name, e.longTTL)
	check(driver.Write, g)
	e.first.mustRelease(g.Hold)
	readers := []*grant{e.first.mustAcquireAs(driver.Read, name, e.longTTL), other.mustAcquireAs(driver.Read, name, e.longTTL/2)}
	other.enqueueAs(driver.Write, name, e.longTTL)
	other.enqueueAs(driver.Read, name, e.longTTL)
	check(driver.Read, readers...)
}

func shareBreak(e *env) {
	name, other := e.newReadWriteName(), e.newClient()
	a, b := e.first.mustAcquireAs(driver.Read, name, e.longTTL), e.first.mustAcquireAs(driver.Read, name, e.longTTL)
	e.checkBreakGone(other, name, a.Hold.Owner, b.Hold.Token)
	e.mustBreak(other, a, false)
	e.checkRevoked(a.Hold)
	e.first.mustRenew(b.Hold, e.longTTL)
	if hs := other.inspect(name); len(hs) != 2 || !hs[0].Revoked || hs[1].Revoked {
		e.errorf("Inspect returned %+v, want two readers of which the first is revoked", hs)
	}
	e.mustBreak(other, b, true)
	e.checkForceReleased(b.Hold)
	other.mustRefuse(name, exclusiveKinds...) // the revoked reader may still be reading
	e.first.mustRelease(a.Hold)

	w := e.first.mustAcquireAs(driver.Write, name, e.longTTL)
	e.mustBreak(other, w, false)
	if _, _, err := e.first.renew(w.Hold, e.longTTL); !errors.Is(err, driver.ErrRevoked) {
		e.errorf("Renew of a revoked writer returned %v, want %v", err, driver.ErrRevoked)
	}
	e.mustWakeAll(func() { e.mustBreak(other, w, true) }, other.enqueueAs(driver.Read, name, e.longTTL))
}
