package integration

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// Tokens that are ahead of the clock get no blocks, which would add to their lead.
func TestNoBlocksAheadOfTheClock(t *testing.T) {
	onNewServer(t, adjustableClock, func(e *testEnv) {
		store := e.newStore()
		newWaiter := func() *waiter {
			w := e.newWaiter(store, ticketTTL)
			w.Block = driver.MaxBlock
			return w
		}
		w := newWaiter()
		g := w.acquire()
		if n := g.Last - g.First + 1; n != driver.MaxBlock {
			e.Errorf("an idle server reserved %d tokens, want the whole block", n)
		}
		e.release(w)
		e.Skew(-time.Hour)
		for i := range 4 {
			// The second and fourth requests wait for the one before.
			next, last := newWaiter(), g.Last
			if i%2 == 1 {
				next.enqueue()
				e.release(w)
				if next.wait(); e.owner("k") != "" {
					e.Error("the release granted a ticket less than its block")
				}
			}
			w, g = next, next.acquire()
			if again := w.acquire(); g.First != g.Last || g.First <= last || g.First > last+2 || again.First != g.First || again.Last != g.Last {
				e.Errorf("after %d came %d to %d, and %d to %d for a repeated request; want one token", last, g.First, g.Last, again.First, again.Last)
			}
			if i%2 == 1 {
				e.release(w)
			}
		}
	})
}

// Each node of a cluster has its own epoch. A client must not carry the tokens of one node to
// another, whose clock could not continue them.
func TestTokensGrowAfterFlushOfClusterNode(t *testing.T) {
	onCluster(t, redistest.SharedCluster(t), func(ce *clusterEnv) {
		c := ce.open()
		var names []string
		for _, node := range ce.cluster.Nodes {
			if node.Do("ROLE").([]any)[0] == "master" {
				names = append(names, ce.nameOnNode("k", node))
				ce.nextToken(c, names[len(names)-1])
			}
		}
		for _, name := range names {
			before := ce.nextToken(c, name)
			ce.cluster.Master(ce.counterKey(name)).Do("DEL", ce.counterKey(name))
			ce.checkIncreasing(before, ce.nextToken(ce.open(), name))
		}
	})
}
