package quorum

import (
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// simulate runs a world for each seed from the first on, until there were so many grants or one
// breaks.
func simulate(t *testing.T, l laws, grants int) (total stats, broken string) {
	t.Helper()
	for seed := l.first; total.grants < grants; seed++ {
		synctest.Test(t, func(*testing.T) {
			w := newWorld(seed, l)
			w.run(min(grants, 2000))
			total.add(w.stats)
			if w.broken != "" {
				broken = fmt.Sprintf("seed %d: %s", seed, w.broken)
			}
		})
		if broken != "" {
			break
		}
	}
	return total, broken
}

// TestSimulation: with messages lost, repeated, late and out of order, clients
// that die, clocks apart by many TTLs, and nodes that restart and forget, no two
// clients hold the name at once and no token comes twice or in the wrong order.
func TestSimulation(t *testing.T) {
	for _, l := range []laws{{n: 3}, {n: 5}, {n: 3, restarts: true}, {n: 5, restarts: true}} {
		t.Run(fmt.Sprintf("%d nodes, restarts %v", l.n, l.restarts), func(t *testing.T) {
			t.Parallel()
			total, broken := simulate(t, l, testutil.Rounds(t, 400, 52_000/slower))
			if broken != "" {
				t.Error(broken)
			}
			t.Logf("%+v", total)
		})
	}
}

// TestSimulationNeedsEachRule: without any one of the rules, the simulation finds
// a violation.
func TestSimulationNeedsEachRule(t *testing.T) {
	for name, l := range map[string]laws{
		"a vote for an earlier token counts":    {oldVotes: true},
		"an owner comes back after a give-back": {sameOwner: true},
		"a token is proposed twice":             {sameToken: true},
		"a node that forgot learns no floor":    {restarts: true, noFloor: true},
		"a node that forgot votes at once":      {restarts: true, noQuarantine: true},
	} {
		for _, n := range []int{3, 5} {
			l := l
			l.n = n
			if l.noFloor { // which takes a rare world: begin with one
				l.first = map[int]uint64{3: 16, 5: 99}[n]
			}
			if l.oldVotes && n == 5 {
				l.first = 9 // a seed that fails early
			}
			t.Run(fmt.Sprintf("%s, %d nodes", name, l.n), func(t *testing.T) {
				t.Parallel()
				total, broken := simulate(t, l, 100_000)
				if broken == "" {
					t.Errorf("nothing broke in %+v", total)
				}
				t.Log(broken)
			})
		}
	}
}

// TestSimulationRepeats: a seed tells the whole story.
func TestSimulationRepeats(t *testing.T) {
	l := laws{n: 3, restarts: true}
	grants := testutil.Rounds(t, 100, 500)
	a, _ := simulate(t, l, grants)
	b, _ := simulate(t, l, grants)
	if a != b {
		t.Errorf("the same seeds gave %+v and %+v", a, b)
	}
}
