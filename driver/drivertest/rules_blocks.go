package drivertest

import (
	"errors"

	"github.com/holdfast-go/holdfast/driver"
)

var blocks = promise{"blocks", []rule{
	{"resend", "a repeated Try returns the same block", blockResend},
	{"next", "the next grant's tokens are greater than the whole block, after a release or an expiry", blockNext},
	{"inspect", "Inspect reports the hold's token for a block", blockInspect},
	{"break", "Break matches the hold's token for a block", blockBreak},
	{"released", "Released.Token is the last token of the block", blockReleased},
	{"ticket", "a block that is granted to a ticket is reserved like any other", blockTicket},
	{"refill", "Refill reserves tokens between those of the hold and those of the next grant", blockRefill},
	{"refill-ended", "Refill gives no tokens and no hold to an owner whose hold has ended", blockRefillEnded},
}}

// withBlock makes r ask for the largest block. It skips the case if the store has no
// blocks.
func (e *env) withBlock(r driver.Request) driver.Request {
	if !e.profile.Blocks {
		e.Skip("not applicable: the store reserves no token blocks")
	}
	r.Block = driver.MaxBlock
	return r
}

func (e *env) newBlockRequest() driver.Request {
	return e.withBlock(e.first.newRequest(e.newName(), e.longTTL))
}

// checkSameBlock checks that again identifies the hold of g and adds no tokens to it.
func (e *env) checkSameBlock(again, g *grant) {
	e.Helper()
	if again.Hold.Token != g.Hold.Token || again.First != g.First || again.Last > g.Last {
		e.errorf("the repeated Try returned token %d in the block %d to %d, want %d in %d to %d",
			again.Hold.Token, again.First, again.Last, g.Hold.Token, g.First, g.Last)
	}
}

func blockResend(e *env) {
	r := e.newBlockRequest()
	g := e.first.mustGrant(r)
	e.checkSameBlock(e.first.mustGrant(r), g)
	e.first.mustRenew(g.Hold, e.longTTL)
	e.checkSameBlock(e.first.mustGrant(r), g)
}

func blockNext(e *env) {
	name := e.newName()
	clients := []*client{e.first, e.newClient()}
	var last int64
	for i := range 10 {
		c := clients[i%2]
		g := c.mustGrant(e.withBlock(c.newRequest(name, e.longTTL)))
		last = e.checkTokenAbove(g, last)
		c.mustRelease(g.Hold)
	}
	last = e.checkTokenAbove(e.first.mustGrant(e.withBlock(e.first.newRequest(name, e.unit))), last)
	e.checkTokenAbove(e.newClient().mustAwait(name, e.longTTL), last)
}

func blockInspect(e *env) {
	g := e.first.mustGrant(e.newBlockRequest())
	if h := e.newClient().inspectOne(g.Hold.Name); h.Token != g.Hold.Token {
		e.errorf("Token is %d, want %d", h.Token, g.Hold.Token)
	}
}

func blockBreak(e *env) {
	g, other := e.first.mustGrant(e.newBlockRequest()), e.newClient()
	e.mustBreak(other, g, false)
	e.checkRevoked(g.Hold)
	e.mustBreak(other, g, true)
	e.checkTokenAbove(other.mustBeFree(g.Hold.Name), g.Last)
}

func blockReleased(e *env) {
	g := e.first.mustGrant(e.newBlockRequest())
	if rel := e.first.mustRelease(g.Hold); rel.Token != 0 && rel.Token != g.Last {
		e.errorf("Token is %d, want %d, or 0 if unknown", rel.Token, g.Last)
	}
}

func blockTicket(e *env) {
	g := e.holdForQueue()
	name := g.Hold.Name
	for _, notified := range []bool{true, false} {
		t := e.first.newTicket(name, e.longTTL)
		t.request = e.withBlock(t.request)
		t.succeed(g)
		r := t.request
		r.Handoff = notified
		next := t.mustGrant(r)
		e.checkBlock(next, r.Block)
		e.checkTokenAbove(next, g.Last)
		e.checkSameBlock(t.mustGrant(t.request), next)
		g = next
	}
	e.first.mustRelease(g.Hold)
	e.checkTokenAbove(e.newClient().mustBeFree(name), g.Last)
}

// refill calls Refill. It skips the case if the store has no such method.
func (e *env) refill(r driver.Request) (first, last int64, err error) {
	refiller, ok := e.first.Store.(driver.Refiller)
	if !ok {
		e.Skipf("not applicable: %T does not implement driver.Refiller", e.first.Store)
	}
	return refiller.Refill(e.Context(), r)
}

func blockRefill(e *env) {
	r := e.newBlockRequest()
	g := e.first.mustGrant(r)
	for _, lead := range []int64{0, 0, 1e6} {
		if lead > 0 {
			r.Floor = g.Last + lead
		}
		first, last, err := e.refill(r)
		if above := max(g.Last, r.Floor); err != nil || first <= above || last < first || last-first >= int64(r.Block) {
			e.errorf("Refill returned %d to %d and %v, want up to %d tokens above %d", first, last, err, r.Block, above)
		}
		g.Hold.Token, g.Last = last, last
	}
	e.first.mustRenew(g.Hold, e.longTTL)
	e.first.mustRelease(g.Hold)
	e.checkTokenAbove(e.newClient().mustBeFree(r.Name), g.Last)
}

func blockRefillEnded(e *env) {
	r, other := e.newBlockRequest(), e.newClient()
	checkGone := func(state string) {
		if _, _, err := e.refill(r); !errors.Is(err, driver.ErrGone) {
			e.errorf("Refill of a lock that is %s returned %v, want ErrGone", state, err)
		}
	}
	e.first.mustRelease(e.first.mustGrant(r).Hold)
	checkGone("free")
	other.mustAcquire(r.Name, e.longTTL)
	checkGone("held by another owner")
	r = e.newBlockRequest()
	e.mustBreak(other, e.first.mustGrant(r), false)
	checkGone("revoked")
}
