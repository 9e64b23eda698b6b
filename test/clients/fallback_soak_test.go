//go:build soak && unix

package clients

import (
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// These tests run again under agents that refuse the stream. See binDir.
func TestFallback(t *testing.T) {
	t.Parallel()
	for _, setup := range []string{"python/private", "python/shared", "node/private", "node/shared"} {
		language, agent, _ := strings.Cut(setup, "/")
		t.Run("scenarios/"+setup, func(t *testing.T) { playScenarios(t, stores.Named("redis"), language, agent) })
	}
	for name, test := range map[string]func(*testing.T){
		"hosts":              TestCounterIsExactInEachHost,
		"blocked_loops":      TestBlockedLoopIsPromisedFewFreeLocks,
		"adoptions":          TestTasksThatAdoptRunAlthoughOneBlocksTheirLoop,
		"deadlocks":          TestCrawlerHearsOfItsDeadlockOnce,
		"node/thousands":     TestThousandsOfNodeCallsNeedFewDescriptors,
		"node/pauses":        TestNodeLeasesOutlastPauses,
		"node/waiters":       TestBlockedNodeWaitersDelayOthersOnlyBriefly,
		"python/thousands":   TestPythonServesThousandsOfCallsWithFewDescriptors,
		"python/pauses":      TestPythonLeaseOutlastsPausesAndOutages,
		"python/waiters":     TestBlockedPythonLoopKeepsItsLeaseButNotItsWaits,
		"slow_and_lost_ones": TestCallsOutlastSlowAndLostRepliesOfTheirAgent,
	} {
		t.Run(name, test)
	}
}
