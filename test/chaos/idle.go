package chaos

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sort"
	"time"
)

const (
	// never is a time after every history.
	never time.Duration = math.MaxInt64 / 2

	// transitTime allows for a request that is under way when its client fails, and for the time
	// since the client's last report.
	transitTime = 500 * time.Millisecond
)

// An outage is a time in which a client is not live: it is dead or paused, or its link is faulty.
type outage struct {
	Client   int
	From, To time.Duration
	Sends    bool // its requests may still reach the store
}

// lastRequest returns the latest time at which the store may execute a request whose reply the
// outage keeps from the client.
func (o outage) lastRequest() time.Duration {
	if o.Sends {
		return o.To + transitTime
	}
	return o.From + transitTime
}

// A timeline says when the clients of a run were live.
type timeline struct {
	started map[int]time.Duration // by client
	outages []outage
	end     time.Duration
	session time.Duration // if not zero, it replaces the TTL of a failed client's holds
}

func (tl timeline) outagesByClient() map[int][]outage {
	all := map[int][]outage{}
	for _, o := range tl.outages {
		all[o.Client] = append(all[o.Client], o)
	}
	return all
}

// A span is an interval of time.
type span struct{ from, to time.Duration }

func (s span) length() time.Duration { return s.to - s.from }

// stalls returns the longest idle time of all locks, and describes the locks that exceed limit.
func (tl timeline) stalls(limit time.Duration, histories ...history) (longest time.Duration, found []string) {
	for _, h := range histories {
		idle, client := tl.longestIdle(h)
		if longest = max(longest, idle.length()); idle.length() > limit {
			found = append(found, fmt.Sprintf("%q was free from %v to %v while client %d waited, which is %v; the limit is %v",
				h.lock, idle.from, idle.to, client, idle.length().Round(time.Millisecond), limit))
		}
	}
	return longest, found
}

// longestIdle returns the longest time in which the store certainly had no hold on a lock, one
// live client waited for it, and no outage began. It also returns that client.
func (tl timeline) longestIdle(h history) (longest span, client int) {
	// Each change adds to the number of reasons why a client's wait does not count. A call removes
	// one, an outage adds more than all calls remove, and client 0 stands for the lock's holds.
	type change struct {
		at        time.Duration
		client, n int
	}
	var changes []change
	add := func(s span, client, n int) {
		if s.from <= s.to {
			changes = append(changes, change{min(s.from, tl.end), client, n}, change{min(s.to, tl.end), client, -n})
		}
	}
	calls := slices.Concat(h.grants, h.calls)
	for _, g := range calls {
		if !g.Indirect {
			add(span{g.Requested, cmp.Or(g.Returned, g.Ended, never)}, g.Client, -1)
		}
	}
	for _, o := range tl.outages {
		add(span{o.From, o.To}, o.Client, len(calls))
		add(span{o.From, o.From}, 0, 1)
	}
	for _, s := range tl.possibleHolds(h) {
		add(s, 0, 1)
	}
	slices.SortStableFunc(changes, func(a, b change) int { return cmp.Compare(a.at, b.at) })

	var freeSince time.Duration
	sums, waitingSince := map[int]int{}, map[int]time.Duration{}
	measure := func(c int, at time.Duration) {
		if s := (span{max(freeSince, waitingSince[c]), at}); sums[0] == 0 && s.length() > longest.length() {
			longest, client = s, c
		}
	}
	for _, c := range changes {
		_, waited := waitingSince[c.client]
		switch waits := sums[c.client]+c.n < 0; {
		case c.client == 0:
			for waiter := range waitingSince {
				measure(waiter, c.at)
			}
			freeSince = c.at
		case waits && !waited:
			waitingSince[c.client] = c.at
		case waited && !waits:
			measure(c.client, c.at)
			delete(waitingSince, c.client)
		}
		sums[c.client] += c.n
	}
	return longest, client
}

// possibleHolds returns the times at which the store may have had a hold that a client asked for.
// A hold that the store hands to a client that has already failed is not among them.
func (tl timeline) possibleHolds(h history) (spans []span) {
	leases := h.sortedGrants()
	validUntil := make([]time.Duration, len(leases)) // the latest Until of the leases up to each
	var latest time.Duration
	for i, g := range leases {
		latest = max(latest, g.Until)
		validUntil[i] = latest
	}
	// goneBy returns when a hold of g that began before t has ended: at its expiry, or when a lease
	// began that cannot exist beside it and was valid after t.
	goneBy := func(g grant, t, expiry time.Duration) time.Duration {
		first := sort.Search(len(leases), func(i int) bool { return validUntil[i] > t })
		for _, other := range leases[first:] {
			if other.Returned >= expiry {
				break
			}
			if other.Until > t && excludes(other, g) {
				return other.Returned
			}
		}
		return expiry
	}
	outages := tl.outagesByClient()
	for _, g := range slices.Concat(h.grants, h.calls) {
		life := cmp.Or(tl.session, g.TTL)
		switch {
		case g.Freed:
			spans = append(spans, span{g.Returned, g.Ended})
		case g.Returned != 0:
			renewed := max(g.Returned, g.Checked) + transitTime
			spans = append(spans, span{g.Returned, goneBy(g, max(g.Returned, g.Until), renewed+life)})
		}
		// The client may have acquired or renewed the lock without finding out, or without telling.
		for _, o := range outages[g.Client] {
			if o.From <= cmp.Or(g.Ended, never) && g.Requested <= o.To {
				spans = append(spans, span{o.From, goneBy(g, o.lastRequest(), o.lastRequest()+life)})
			}
		}
	}
	return spans
}

// excludes reports whether a valid lease shows that the store has no hold for the call g. A call
// that has not returned may be of any kind that the lock has.
func excludes(lease, g grant) bool {
	if lease.Permits > 0 {
		return lease.Permits+max(g.Permits, 1) > permitLimit
	}
	return !lease.Read && lease.Downgraded == 0 || g.Returned != 0 && !g.Read && g.Downgraded == 0
}
