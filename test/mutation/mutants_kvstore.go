package main

var kvstoreMutants = []mutant{
	{"a hold's end ignores the skew between servers", test{kv, "TestNewProcessTakesDeadHoldersLockButNeverEarly"}, []edit{
		{kv + "internal/state/tx.go", "Add(Skew + ttl)", "Add(ttl)"},
	}},
	{"a hold's end ignores the clock's resolution", test{kv, "TestNewProcessTakesDeadHoldersLockButNeverEarly"}, []edit{
		{kv + "clock.go", "r.lag + elapsed", "elapsed"},
	}},
	{"a write without a read ignores the time since the last reply", test{kv, "TestGrantWithoutReadCountsTheTimeSinceTheLastReply"}, []edit{
		{kv + "clock.go", "elapsed + elapsed/driftDivisor", "elapsed/driftDivisor"},
	}},
	{"a write without a read ignores a suspend", test{kv, "TestGrantWithoutReadCountsTheTimeSinceTheLastReply"}, []edit{
		{kv + "kvstore.go", "clock.SuspendAware()", "clock.Clock{}"},
	}},
	{"a waiter's writes keep a dead holder alive", test{kv, "TestWaiterTakesDeadHoldersLockAfterExactlyTheTTL"}, []edit{
		{kv + "internal/state/tx.go", "clock.Earlier(deadline, known)", "clock.Later(deadline, known)"},
	}},
	{"a renewal shortens the observed term", test{kv, "TestShorterRenewalKeepsTheHoldForBothRules"}, []edit{
		{kv + "internal/state/tx.go", "max(ttl, tx.Left(*t))", "ttl"},
	}},
	{"a renewal keeps its stamp", test{kv, "TestRequestsOfIdleHolderAndWaiter"}, []edit{
		{kv + "internal/state/tx.go", "*t = next", "t.TTL, t.End = next.TTL, next.End"},
	}},
	{"any wall clock is trusted", test{kv, "TestWrongWallClockDoesNotShortenPeriod"}, []edit{
		{kv + "clock.go", " && wall <= n.Latest", ""},
	}},
	{"a release leaves a delayed write possible", test{kv, "TestReleaseStopsDelayedGrant"}, []edit{
		{kv + "round.go", " || c.threatened(snap)", ""},
	}},
	{"a release does not recognize its own write", test{kv, "TestOneFaultyWriteIsInvisibleToCallers"}, []edit{
		{kv + "locks.go", " || h.Token != 0 && past.applied(tx)", ""},
	}},
	{"a refusal hides an earlier lost write", test{kv, "TestErrorSaysWhetherAnythingMayBeWritten"}, []edit{
		{kv + "update.go", "case len(h.writes) == 0:", "case noEffect(err):"},
	}},
	{"waiters never pause for a renewal", test{kv, "TestFastWritersDoNotCostSlowHolderItsLease"}, []edit{
		{kv + "internal/state/try.go", "tx.PauseLeft(r.Starving)", "time.Duration(0)"},
	}},
	{"a renewal waits for a hung round", test{kv, "TestHungWriteOfWaiterDoesNotHoldUpRenewal"}, []edit{
		{kv + "submit.go", "c.overtake(ctx, a)", "false"},
		{kv + "update.go", "c.patient.Load() > 0", "false"},
	}},
	{"a loose ticket keeps a free lock", test{kv, "TestDeadWaitersDelayOthersWithinBounds"}, []edit{
		{kv + "internal/state/tx.go", " || turnMissed && t.Loose > 0", ""},
	}},
	{"a loose ticket far back polls", test{kv, "TestLooseTicketBehindFairCrowdWatches"}, []edit{
		{kv + "internal/state/crowd.go", "r.Tickets[place].Loose > 0", "false"},
	}},
	{"readers behind a writer poll", test{kv, "TestOnlyWaitersThatNeedItWatch"}, []edit{
		{kv + "internal/state/crowd.go", " && !r.admittedByOneRelease(place)", ""},
	}},
	{"a foreign holder's time is trusted", test{kv, "TestForeignHoldEndsOnlyAfterItWasSeenUnchanged"}, []edit{
		{kv + "snapshot.go", "Stamp: stamp,", "Stamp: stamp, End: state.TimeOf(f.Renewed.Add(f.TTL)),"},
	}},
	{"a foreign holder does not end our lease", test{kv, "TestForeignHolderEndsOurLease"}, []edit{
		{kv + "internal/state/hold.go", ", tx.Foreign.exists():", ":"},
	}},
	{"a record whose token is ahead is deleted", test{kv, "TestOnlyIdleRecordsAreDeletedAndTokensGrow"}, []edit{
		{kv + "internal/state/record.go", "max(r.Written, Time(r.Token))", "r.Written"},
	}},
}
