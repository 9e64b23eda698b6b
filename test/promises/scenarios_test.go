package promises

import "testing"

// A scenario tests one promise on one empty store.
type scenario struct {
	name string
	run  func(*site)

	// alone is set if the scenario disturbs the others on the same servers.
	alone bool
}

var scenarios = []scenario{
	{name: "ContendedLeaseSurvivesSilentHolder", run: contendedLeaseSurvivesSilentHolder},
	{name: "ContendedLeaseSurvivesPausedServer", run: contendedLeaseSurvivesPausedServer, alone: true},
	{name: "FirstHoldOutlastsItsLease", run: firstHoldOutlastsItsLease},
	{name: "ErasedHoldIsLost", run: erasedHoldIsLost},
	{name: "WaiterStaysOutAfterErasure", run: waiterStaysOutAfterErasure},
	{name: "ErasedMinimumHoldKeepsNobodyOut", run: erasedMinimumHoldKeepsNobodyOut},
	{name: "HolderAfterMinimumHoldIsProtected", run: holderAfterMinimumHoldIsProtected},
	{name: "ForcedUnlockAdmitsWaiter", run: forcedUnlockAdmitsWaiter},
	{name: "LeaseSurvivesSlowReplies", run: leaseSurvivesSlowReplies},
	{name: "LeaseSurvivesDeadConnections", run: leaseSurvivesDeadConnections},
	{name: "CallsOutlastPassingRefusal", run: callsOutlastPassingRefusal, alone: true},
	{name: "ShortWaitsGetFreeLock", run: shortWaitsGetFreeLock},
	{name: "DistantClientGetsItsTurn", run: distantClientGetsItsTurn, alone: true},
	{name: "LongListingFromADistance", run: longListingFromADistance, alone: true},
	{name: "TickSucceedsOnce", run: tickSucceedsOnce},
	{name: "CloseLeavesNoConnection", run: closeLeavesNoConnection},
}

// exempt ends a scenario that does not apply to a store. The guarantees must give the same reason.
func exempt(t *testing.T, reason string) {
	t.Helper()
	t.Skip("not applicable: " + reason)
}
