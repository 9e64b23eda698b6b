package main

const promises = "test/promises/"

var promiseMutants = []mutant{
	{"a first hold trusts the date of an absent key", test{promises, "TestFirstHoldOutlastsItsLease/polled"}, []edit{
		{kv + "clock.go", " + s.absentLag", ""},
		{kv + "round.go", "if err == nil && state.TimeOf", "if err == nil && cached && state.TimeOf"},
	}},
	{"rounded dates stretch a period", test{kv, "TestRoundedDatesNeitherStretchPeriodsNorAlarmTheDoctor"}, []edit{
		{kv + "clock.go", "wall.Add(s.lead)", "wall"},
	}},
	{"a release recreates a deleted object", test{"store/s3store/", "TestReleaseDoesNotRecreateADeletedLock"}, []edit{
		{"store/s3store/write.go", "f.recreates.Load()", "false"},
	}},
	{"a waiter does not stay out", test{promises, "TestWaiterStaysOutAfterErasure/exact"}, []edit{
		{engine + "requester.go", " After: r.after,", ""},
	}},
	{"only the call that noticed stays out", test{kv, "TestRecreatedRecordKeepsAllCallsOfAWaiterOut"}, []edit{
		{engine + "stayout.go", "!s.used.Load()", "true"},
	}},
	{"a recheck admits only its own call", test{apiTests, "TestOneRecheckAdmitsAllCalls"}, []edit{
		{engine + "stayout.go", "h.cause.Token <= token", "false"},
	}},
	{"every store gets rechecks", test{apiTests, "TestStoreWithoutRechecksKeepsCallsOut"}, []edit{
		{engine + "stayout.go", "refusal.Recheck <= 0 || ", ""},
		{engine + "stayout.go", "pause{delay: b.Left}", "pause{delay: time.Minute}"},
	}},
	{"a recheck prolongs the reported time", test{apiTests, "TestStayingOutSaysWhyAndUntilWhen"}, []edit{
		{engine + "stayout.go", "b.Left = max(0, r.after.Left-r.latency)", ""},
	}},
	{"a past minimum hold exempts a waiter", test{apiTests, "TestMinimumHoldExemptsOnlyAWaiterThatSawItsEnd"}, []edit{
		{engine + "requester.go", "sent.Before(r.restEnd)", "!r.restEnd.IsZero()"},
	}},
	{"a minimum hold exempts the second waiter too", test{apiTests, "TestSecondWaiterStaysOutOnceAMinimumHoldHasEnded"}, []edit{
		{engine + "stayout.go", "b.Position == 1", "true"},
	}},
	{"a reader's release ends staying out", test{"store/redisstore/integration/", "TestOnlyEvidenceEndsStayingOut"}, []edit{
		{"store/redisstore/erased.go", "h.Kind == driver.Mutex", "h.Kind != driver.Write"},
	}},
	{"a release without other keys leaves no trace", test{"store/redisstore/integration/", "TestWaiterEntersIfTheHolderEndedFirst"}, []edit{
		{"store/redisstore/release.go", "reply.Len() > 2", "false"},
	}},
	{"an expired hold's release admits all waiters", test{"store/redisstore/integration/", "TestExpiredHoldIsNoEvidence"}, []edit{
		{"store/redisstore/erased.go", "s.registry.MayHaveExpired(own)", "own == nil"},
	}},
	{"a repeated release leaves a trace", test{"store/redisstore/integration/", "TestRepeatedReleaseIsNoEvidence"}, []edit{
		{"store/redisstore/erased.go", "own.InDoubt()", "false"},
	}},
	{"a resent release leaves a trace", test{"store/redisstore/integration/", "TestReleaseAfterALostReplyLeavesNoTrace/New"}, []edit{
		{"store/redisstore/release.go", "notFound && !reply.Resent", "notFound"},
	}},
	{"an unsent release counts as one that may have run", test{"store/redisstore/integration/", "TestReleaseThatWasNotSentLeavesATraceLater"}, []edit{
		{"store/redisstore/release.go", "if neverRan(err)", "if false"},
	}},
	{"a free lock counts as its last hold", test{"store/redisstore/integration/", "TestRemovedHoldIsNoEvidence"}, []edit{
		{redisQueue + "erased.go", "s.Token + 1", "s.Token"},
	}},
	{"a refresh shows no new holder", test{"store/redisstore/integration/", "TestRefreshShowsTheSuccessor"}, []edit{
		{redisQueue + "refresh.go", "p.token >= t.seen.Token", "false"},
	}},
	{"a waiter behind a reservation does not stay out", test{promises, "TestReleaseOfAnExpiredHoldAdmitsNobodyAfterErasure/polled"}, []edit{
		{kv + "internal/state/erased.go", "len(last.holds) == 0", "false"},
	}},
	{"a stall counts for each request", test{apiTests, "TestCallsStillQueueAfterOneStall"}, []edit{
		{engine + "brief.go", "!sent.Before(b.sampledAt)", "true"},
	}},
	{"the slowest reply makes waits brief", test{apiTests, "TestBriefWaitsSkipTheQueueOnlyWhileTheirNameIsSlow"}, []edit{
		{engine + "brief.go", "b.latencies[0], b.sampledAt = latency,", "b.latencies[0], b.sampledAt = max(latency, b.latencies[0]),"},
	}},
	{"every store gets releases in bulk", test{apiTests, "TestOnlyAStoreThatBatchesGetsManyReleasesAtOnce"}, []edit{
		{engine + "reaper.go", "s.Profile().Batches", "true"},
	}},
	{"Close waits for each release on a silent store", test{apiTests, "TestCloseGivesUpOnASilentStore"}, []edit{
		{engine + "reaper.go", "left := r.timeout - ", "left := time.Hour - "},
	}},
	{"Close drops the backlog of a slow store", test{apiTests, "TestCloseFinishesALongBacklogOnASlowStore"}, []edit{
		{engine + "reaper.go", "r.markActive(now)", "_ = now"},
		{engine + "reaper.go", " && r.silent.Load()", ""},
	}},
	{"a restored hold expires early", test{kv, "TestWaiterAfterRestoredBackup"}, []edit{
		{kv + "internal/state/erased.go", "s.earlyEnd = end", "_ = end"},
	}},
	{"a release does not clear a doubt", test{sqlstore + "erasure/", "TestReleaseClearsAnEarlierExpiry"}, []edit{
		{sqlstore + "erasure/erased.go", "seen.doubted = time.Time{}", "seen.stayOut(seen.doubted)"},
	}},
	{"no renewal is patient", test{apiTests, "TestLateRenewalCountsFromItsSending"}, []edit{
		{engine + "patient.go", "plan.patient = true", ""},
	}},
	{"a patient renewal stays alone", test{apiTests, "TestDeadConnectionsAreReplacedEarly"}, []edit{
		{engine + "patient.go", "a.settled || a.superseded != nil", "true"},
	}},
	{"renewals overlap on any store", test{apiTests, "TestRenewalsOverlapOnlyIfTheStoreAgrees"}, []edit{
		{engine + "renewer.go", "s.PatientRenewals()", "s.PatientRenewals() + 1"},
	}},
	{"Retry-After outlasts a lease", test{apiTests, "TestRetryAfterPostponesNoRenewalPastTheDeadline"}, []edit{
		{engine + "hold_renew.go", ", h.validity.deadline.Sub(now)/2", ""},
	}},
	{"calls ignore Retry-After", test{apiTests, "TestCallsHonorRetryAfterWithinTheirLimits"}, []edit{
		{"internal/lockerr/retry.go", "return e.delay", "return e.delay * 0"},
	}},
	{"a short extension succeeds without a session", test{apiTests, "TestExtendFailsIfTheStoreConfirmsLess"}, []edit{
		{engine + "extend.go", "case !h.validity", "case h.session == 0 || !h.validity"},
	}},
	{"a busy record leaves no gap", test{promises, "TestDistantClientGetsItsTurn/exact"}, []edit{
		{kv + "internal/state/tx.go", "tx.updateRush()", ""},
	}},
	{"an error calls a waiter a holder", test{kv, "TestErrorCallsNoWaiterAHolder"}, []edit{
		{engine + "errors.go", "Reserved: b.Reserved", "Reserved: false"},
	}},
	{"a revocation needs no majority", test{"store/quorum/", "TestRevokeNeedsAMajority"}, []edit{
		{"store/quorum/inspect.go", "hs, err = n.Inspect(ctx, name)", "err = nil"},
	}},
	{"a timeout ends a patient request", test{"store/internal/httpcall/", "TestTimeoutLeavesAPatientRequestItsConnection"}, []edit{
		{"store/internal/httpcall/silence.go", "c.retire(transport, req)", "t.NetConn().Close()"},
	}},
}
