package drivertest

import "github.com/holdfast-go/holdfast/driver"

var fencing = promise{"fencing", []rule{
	{"grows", "each grant's token is greater than all earlier tokens of the lock", tokenGrows},
	{"expiry", "tokens keep increasing after an expiry", tokenExpiry},
	{"rest", "tokens keep increasing after a tombstone", tokenRest},
	{"break", "tokens keep increasing after a forced release", tokenBreak},
	{"floor", "a grant's token and all later tokens are greater than Request.Floor", tokenFloor},
	{"same-owner", "a repeated Try by the same owner returns the same token", tokenSameOwner},
	{"block", "the hold's token is in the grant's block, and a grant reserves no more tokens than requested", tokenBlock},
}}

// checkTokenAbove checks that g's token is greater than last. It returns the
// highest token that g reserved.
func (e *env) checkTokenAbove(g *grant, last int64) int64 {
	e.Helper()
	if first := min(g.First, g.Hold.Token); first <= last {
		e.errorf("token is %d, want more than %d", first, last)
	}
	return g.Last
}

func tokenGrows(e *env) {
	name, other := e.newName(), e.newClient()
	var last int64
	for i := range 10 {
		c := []*client{e.first, other, e.first, e.first}[i%4]
		g := c.mustAcquire(name, e.longTTL)
		last = e.checkTokenAbove(g, last)
		c.mustRenew(g.Hold, e.longTTL)
		c.mustRelease(g.Hold)
	}
	last = e.checkTokenAbove(e.newClient().mustAcquire(name, e.longTTL), last)
	if last < 1 {
		e.errorf("the latest token is %d, want at least 1", last)
	}
}

func tokenExpiry(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.unit)
	next := other.mustAwait(name, e.unit)
	last := e.checkTokenAbove(next, g.Last)
	e.awaitExpiry(e.first, next)
	e.checkTokenAbove(e.first.mustAcquire(name, e.longTTL), last)
}

func tokenRest(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	e.first.releaseWithRest(g.Hold, e.unit)
	e.checkTokenAbove(other.mustAwait(name, e.longTTL), g.Last)
}

func tokenBreak(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	e.mustBreak(other, g, true)
	last := e.checkTokenAbove(other.mustAcquire(name, e.longTTL), g.Last)
	if rel := e.first.release(g.Hold); rel.Token != 0 && rel.Token != last {
		e.errorf("Released.Token is %d, want the latest token %d, or 0 if unknown", rel.Token, last)
	}
}

func tokenFloor(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	e.first.mustRelease(g.Hold)
	r := e.first.newRequest(name, e.longTTL)
	r.Floor = g.Last + 1_000_000
	high := e.first.mustGrant(r)
	last := e.checkTokenAbove(high, r.Floor)
	e.first.mustRelease(high.Hold)
	r = other.newRequest(name, e.longTTL)
	r.Floor = g.Last // lower than the latest token
	e.checkTokenAbove(other.mustGrant(r), last)
}

func tokenSameOwner(e *env) {
	name := e.newName()
	r := e.first.newRequest(name, e.longTTL)
	g := e.first.mustGrant(r)
	for range 3 {
		if again := e.first.mustGrant(r); again.Hold.Token != g.Hold.Token || again.First != g.First {
			e.errorf("the first Try returned token %d and the repeated Try returned %d", g.Hold.Token, again.Hold.Token)
		}
	}
	if h := g.Hold; h.Name != name || h.Owner == "" || h.Kind != driver.Mutex || h.TTL != r.TTL {
		e.errorf("Grant.Hold %+v does not match the request %+v", h, r)
	}
}

// checkBlock checks the tokens of a grant for the given Request.Block.
func (e *env) checkBlock(g *grant, block int) {
	e.Helper()
	maxTokens := int64(1)
	if e.profile.Blocks {
		maxTokens = int64(max(block, 1))
	}
	if n := g.Last - g.First + 1; g.Hold.Token != g.Last || n < 1 || n > maxTokens {
		e.errorf("Try with Block %d returned token %d, First %d, Last %d", block, g.Hold.Token, g.First, g.Last)
	}
}

func tokenBlock(e *env) {
	name, other := e.newName(), e.newClient()
	var last int64
	for _, block := range []int{0, 1, 10} {
		r := e.first.newRequest(name, e.longTTL)
		r.Block = block
		g := e.first.mustGrant(r)
		e.checkBlock(g, block)
		last = e.checkTokenAbove(g, last)
		e.first.mustRelease(g.Hold)
		g = other.mustAcquire(name, e.longTTL)
		last = e.checkTokenAbove(g, last)
		other.mustRelease(g.Hold)
	}
}
