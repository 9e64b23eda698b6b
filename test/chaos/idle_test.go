package chaos

import (
	"testing"
	"time"
)

func TestLongestIdle(t *testing.T) {
	const s = time.Second
	// held is a call that waits from 1 s on, and holds the lock for the given time.
	held := func(client int, from, to time.Duration) grant {
		return grant{Client: client, TTL: 20 * s, Requested: s, Returned: from, Until: to, Checked: to, Ended: to, Freed: true}
	}
	unreleased := func(g grant) grant { g.Freed, g.Ended = false, 0; return g }
	reader := func(g grant) grant { g.Read = true; return g }
	permits := func(n int, g grant) grant { g.Permits = n; return g }
	late := func(at time.Duration, g grant) grant { g.Requested = at; return g }
	indirect := func(g grant) grant { g.Indirect = true; return g }
	first, next := held(1, s, 10*s), held(2, 50*s, 51*s)
	waiter := []grant{{Client: 3, TTL: 20 * s, Requested: s}}
	for _, tt := range []struct {
		name          string
		grants, calls []grant
		outages       []outage
		session, want time.Duration
	}{
		{name: "from the release to the next grant", grants: []grant{first, next}, want: 40 * s},
		{name: "nobody waits", grants: []grant{first}},
		{name: "the waiter comes later", grants: []grant{first, late(45*s, next)}, want: 5 * s},
		{name: "the call also waits for another lock", grants: []grant{first, indirect(next)}},
		{name: "the call never returns", grants: []grant{first}, calls: waiter, want: 90 * s},
		{name: "the call fails", grants: []grant{first}, calls: []grant{{Client: 3, Requested: s, Ended: 12 * s}}, want: 2 * s},
		{name: "the release is not confirmed", grants: []grant{unreleased(first), next}, want: 20*s - transitTime},
		{name: "the hold ends with a session", grants: []grant{unreleased(first), next}, session: 3 * s, want: 37*s - transitTime},
		{name: "a later lease shows that the hold is gone", grants: []grant{unreleased(first), held(3, 11*s, 12*s), next}, want: 38 * s},
		{name: "another reader does not", grants: []grant{unreleased(reader(first)), reader(held(3, 11*s, 12*s)), next}, want: 20*s - transitTime},
		{name: "nor does a permit that fits", grants: []grant{unreleased(permits(1, first)), permits(2, held(3, 11*s, 12*s)), next}, want: 20*s - transitTime},
		{name: "the only waiter is paused", grants: []grant{first, next}, outages: []outage{{2, 5 * s, 47 * s, false}}, want: 3 * s},
		{name: "it counts from the last failure", grants: []grant{first, next}, outages: []outage{{4, 15 * s, never, false}}, want: 35 * s},
		{name: "a waiter fails while the lock is held", grants: []grant{first, next}, calls: waiter, outages: []outage{{3, 5 * s, never, false}}, want: 40 * s},
		{name: "a waiter fails when it may just have acquired", grants: []grant{first, next}, calls: waiter, outages: []outage{{3, 10 * s, never, false}}, want: 20*s - transitTime},
		{name: "a waiter's replies are lost", grants: []grant{first, next}, calls: waiter, outages: []outage{{3, 5 * s, 25 * s, true}}, want: 5*s - transitTime},
	} {
		tl := timeline{outages: tt.outages, session: tt.session, end: 100 * s}
		h := history{grants: tt.grants, calls: tt.calls}
		// Client 3 would go on waiting after the last lease.
		if len(tt.outages) > 0 {
			tl.end = 51 * s
		}
		if got, found := tl.stalls(6*s, h); got != tt.want || (len(found) > 0) != (tt.want > 6*s) {
			t.Errorf("%s: got %v and %q, want %v", tt.name, got, found, tt.want)
		}
	}
}
