package chaos

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// anyClient stands for all clients together, where not each of them must get a turn.
const anyClient = 0

// uses returns, by client, the times at which the lock did its job.
func (h history) uses() map[int][]time.Duration {
	all := map[int][]time.Duration{}
	for _, g := range h.grants {
		if g.Until == 0 {
			continue
		}
		if h.period != 0 || g.Adopts != "" {
			g.Client = anyClient
		}
		all[g.Client] = append(all[g.Client], g.Returned)
	}
	for _, c := range h.latchCalls {
		if c.Op == awaitLatch && c.Succeeded {
			all[anyClient] = append(all[anyClient], c.Returned)
		}
	}
	return all
}

// starved describes the clients that, after since, were live for longer than limit without
// using a lock.
func (tl timeline) starved(h history, clients []int, since, limit time.Duration) (found []string) {
	uses, outages := h.uses(), tl.outagesByClient()
	for _, client := range clients {
		breaks := []span{{tl.end, never}}
		for _, at := range uses[client] {
			breaks = append(breaks, span{at, at})
		}
		for _, o := range outages[client] {
			breaks = append(breaks, span{o.From, o.To})
		}
		slices.SortFunc(breaks, func(a, b span) int { return cmp.Compare(a.from, b.from) })
		last := max(since, tl.started[client])
		for _, b := range breaks {
			if b.from-last > limit {
				who := fmt.Sprint("client ", client, " did not use")
				if client == anyClient {
					who = "no client used"
				}
				found = append(found, fmt.Sprintf("%s %q from %v to %v", who, h.lock, last, b.from))
			}
			last = max(last, b.to)
		}
	}
	return found
}
