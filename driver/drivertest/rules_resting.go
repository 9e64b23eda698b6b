package drivertest

import "time"

var resting = promise{"resting", []rule{
	{"keeps", "a Release with Hold.Rest leaves a tombstone that excludes all owners", restKeeps},
	{"ends", "a tombstone expires after Hold.Rest, not before", restEnds},
	{"rest-counts", "Hold.Rest replaces the remaining TTL, whether it is longer or shorter", restReplacesTTL},
	{"renew", "a tombstone cannot be renewed", restRenew},
	{"release", "a repeated Release does not change a tombstone", restRelease},
}}

// newTombstone acquires name and releases it with a minimum hold of d. It
// returns the grant and the tombstone's expiry.
func (e *env) newTombstone(name string, ttl, d time.Duration) (*grant, interval) {
	e.Helper()
	g := e.first.mustAcquire(name, ttl)
	return g, e.first.releaseWithRest(g.Hold, d)
}

// checkTombstone checks that name has a tombstone that expires at end.
func (e *env) checkTombstone(c *client, name string, end interval) {
	e.Helper()
	b := c.mustBeBusy(name)
	if !b.Resting {
		e.errorf("Busy.Resting is not set")
	}
	if !e.expiresAt(b, end) {
		e.errorf("Left is %v, which puts the expiry %s", b.Left, formatOffset(b.expiry(), end))
	}
}

func restKeeps(e *env) {
	name, other := e.newName(), e.newClient()
	_, end := e.newTombstone(name, e.longTTL, e.longTTL/2)
	e.checkTombstone(other, name, end)
	e.checkTombstone(e.first, name, end)
}

func restEnds(e *env) {
	name, other := e.newName(), e.newClient()
	_, end := e.newTombstone(name, e.longTTL, 2*e.unit)
	e.checkGrantedAt(other.mustAwait(name, e.longTTL), end)
}

func restReplacesTTL(e *env) {
	other := e.newClient()
	for _, rest := range []time.Duration{e.longTTL / 4, e.longTTL} {
		name := e.newName()
		_, end := e.newTombstone(name, e.longTTL/2, rest)
		e.checkTombstone(other, name, end)
	}
}

func restRenew(e *env) {
	name, other := e.newName(), e.newClient()
	g, end := e.newTombstone(name, e.longTTL, e.longTTL/2)
	e.first.checkGone(g.Hold)
	e.checkTombstone(other, name, end)
}

func restRelease(e *env) {
	name, other := e.newName(), e.newClient()
	g, end := e.newTombstone(name, e.longTTL, e.longTTL/2)
	for _, rest := range []time.Duration{0, e.unit, e.longTTL} {
		h := g.Hold
		h.Rest = rest
		if rel := e.first.release(h); rel.Freed {
			e.errorf("a repeated Release with Rest %v returned Freed true, want false", rest)
		}
		e.checkTombstone(other, name, end)
	}
}
