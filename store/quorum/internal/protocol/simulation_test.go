package protocol

import (
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// simulate runs simulations with consecutive seeds until they reach the given number
// of grants or find a violation.
func simulate(t *testing.T, cfg simConfig, grants int) (total stats, violation string) {
	t.Helper()
	for seed := cfg.firstSeed; total.grants < grants; seed++ {
		synctest.Test(t, func(*testing.T) {
			sim := newSimulation(seed, cfg)
			sim.run(min(grants, 2000))
			total.add(sim.stats)
			if sim.violation != "" {
				violation = fmt.Sprintf("seed %d: %s", seed, sim.violation)
			}
		})
		if violation != "" {
			break
		}
	}
	return total, violation
}

// TestSimulation checks that a lock never has two holders and that tokens strictly
// increase. Messages are lost, duplicated, delayed and reordered. Clients crash, their
// clocks differ by many TTLs, and nodes restart and lose data.
func TestSimulation(t *testing.T) {
	for _, cfg := range []simConfig{{nodes: 3}, {nodes: 5}, {nodes: 3, restarts: true}, {nodes: 5, restarts: true}} {
		t.Run(fmt.Sprintf("%d nodes, restarts %v", cfg.nodes, cfg.restarts), func(t *testing.T) {
			t.Parallel()
			total, violation := simulate(t, cfg, testutil.Rounds(t, 400, 52_000/raceSlowdown))
			if violation != "" {
				t.Error(violation)
			}
			t.Logf("%+v", total)
		})
	}
}

// The simulation must find a violation when any one rule of the protocol is disabled.
func TestSimulationNeedsEachRule(t *testing.T) {
	for name, cfg := range map[string]simConfig{
		"a vote for an earlier token counts":    {oldVotes: true},
		"an owner ID is reused after a release": {sameOwner: true},
		"a token is proposed twice":             {sameToken: true},
		"a restarted node gets no floor":        {restarts: true, noFloor: true},
		"a restarted node votes at once":        {restarts: true, noQuarantine: true},
	} {
		for _, n := range []int{3, 5} {
			cfg := cfg
			cfg.nodes = n
			if cfg.noFloor { // few seeds fail, so start with one that does
				cfg.firstSeed = map[int]uint64{3: 53, 5: 114}[n]
			}
			if cfg.oldVotes && n == 5 {
				cfg.firstSeed = 9 // a seed that fails early
			}
			t.Run(fmt.Sprintf("%s, %d nodes", name, cfg.nodes), func(t *testing.T) {
				t.Parallel()
				total, violation := simulate(t, cfg, 100_000)
				if violation == "" {
					t.Errorf("no violation found in %+v", total)
				}
				t.Log(violation)
			})
		}
	}
}

// The seed fully determines a simulation.
func TestSimulationIsDeterministic(t *testing.T) {
	cfg := simConfig{nodes: 3, restarts: true}
	grants := testutil.Rounds(t, 100, 500)
	a, _ := simulate(t, cfg, grants)
	b, _ := simulate(t, cfg, grants)
	if a != b {
		t.Errorf("the same seeds gave %+v and %+v", a, b)
	}
}
