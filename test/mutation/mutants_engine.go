package main

var engineMutants = []mutant{
	{"the deadline counts from the reply", test{engine, "TestDeadlineCountsFromSending"}, []edit{
		{engine + "validity.go", "clock.FromSystem(v.Sent, suspended)", "clock.FromSystem(time.Now(), suspended)"},
	}},
	{"the margin is ignored", test{engine, "TestMargin"}, []edit{
		{engine + "validity.go", "return min(c.Drift(ttl)+c.StopTime+skew, ttl/2)", "return 0"},
	}},
	{"a session does not limit the margin", test{engine, "TestSessionShorterThanTTL"}, []edit{
		{engine + "session.go", "c.StopTime = min(c.StopTime, timeout/10)", ""},
	}},
	{"a margin may exceed the session", test{engine, "TestSessionRefusesLongMargin"}, []edit{
		{engine + "session.go", "<= h.session/4", ">= 0"},
	}},
	{"a session cuts a NoRenew lease short", test{engine, "TestSessionNoRenewLastsForItsTTL"}, []edit{
		{engine + "session.go", "return h.session > 0 &&", "return h.session < 0 &&"},
	}},
	{"an extension may fall short", test{engine, "TestSessionRefusesLongExtension"}, []edit{
		{engine + "extend.go", "!h.validity.deadline.Before(ext.until)", "true"},
	}},
	{"a canceled waiter leaves its ticket", test{engine, "TestTicketEndsWithTheWait"}, []edit{
		{engine + "requester.go", "r.queued, r.after = r.queue, busy", "r.after = busy"},
	}},
	{"a hold is passed to a later call", test{engine, "TestLaterCallGetsNoReservedToken"}, []edit{
		{engine + "handoff.go", "w.number <= h.lastWaiter.Load()", "true"},
	}},
	{"a hold is passed with the same token", test{engine, "TestLocalHandoff"}, []edit{
		{engine + "handoff.go", "token: h.turn.next,", "token: h.turn.token,"},
	}},
	{"a refill serves calls that began after it", test{engine, "TestCallDuringARefillGetsNoneOfItsTokens"}, []edit{
		{engine + "refill.go", "Store(lastWaiter)", "Store(lastWaiter + 1)"},
	}},
	{"a refill continues the previous block", test{engine, "TestHoldIsRefilledThreeTimes"}, []edit{
		{engine + "refill.go", "h.turn.next, h.turn.spare =", "_, h.turn.spare ="},
	}},
	{"a late refill passes the hold on", test{engine, "TestHoldIsReleasedIfARefillCannotHelp"}, []edit{
		{engine + "refill.go", "return h.canPassLocked(now)", "return true"},
	}},
	{"a refill hides a loss", test{engine, "TestUnlockReportsALossThatARefillFinds"}, []edit{
		{engine + "refill.go", "return h.releaseNow(now)", "_ = h.releaseNow(now)\nreturn nil"},
	}},
	{"a refill prolongs Unlock", test{engine, "TestRefillCountsTowardTheLimitOfUnlock"}, []edit{
		{engine + "refill.go", "h.releaseNow(now)", "h.releaseNow(h.engine.clock.Now())"},
	}},
	{"a hold is passed beyond its block", test{engine, "TestLocalHandoffStaysInItsBlock"}, []edit{
		{engine + "handoff.go", "h.turn.spare > 0 && ", ""},
	}},
	{"a hold is passed for too long", test{engine, "TestLocalHandoff"}, []edit{
		{engine + "handoff.go", "now.Sub(h.granted) < handoffWindow", "true"},
	}},
	{"a hold is passed to a waiter with other options", test{engine, "TestLocalHandoffKeepsOptionsApart"}, []edit{
		{engine + "handoff.go", "if w.cfg != cfg {", "if false {"},
	}},
	{"a hold is passed despite its options", test{engine, "TestLocalHandoff"}, []edit{
		{engine + "handoff.go", "!cfg.allowsLocalHandoff()", "false"},
	}},
	{"a hold whose successor left is kept", test{engine, "TestSuccessorLeavesDuringHandoff"}, []edit{
		{engine + "handoff.go", "\t\th.discard()\n", ""},
	}},
	{"a former caller reenters a passed hold", test{engine, "TestPassedLeasesAreIndependent"}, []edit{
		{engine + "handle.go", "outer != nil &&", "false &&"},
	}},
	{"a notified grant ignores a suspend", test{engine, "TestNotifiedGrantIsConfirmedAfterSuspend"}, []edit{
		{engine + "requester.go", "handoff && suspended == r.suspended", "handoff && true"},
	}},
	{"a notified grant goes to a later call", test{engine, "TestNotifiedGrantIsConfirmedForLaterCall"}, []edit{
		{engine + "acquisition.go", "w.number <= a.arrivals", "true"},
	}},
	{"a notified grant is never confirmed", test{engine, "TestNotifiedGrant"}, []edit{
		{engine + "requester.go", "r.cfg.needsConfirmation(g.Validity)", "false"},
	}},
	{"a notified grant cuts the margin", test{engine, "TestNotifiedGrant"}, []edit{
		{engine + "validity.go", "v.TTL < c.TTL-roundingDrift || ", ""},
	}},
	{"fair calls overtake each other", test{engine, "TestSlowFairCallKeepsItsPlace"}, []edit{
		{engine + "fair.go", "if g.canSend(key.Kind) {", "if true {"},
	}},
	{"readers send one at a time", test{engine, "TestReadersOfOneClientAcquireTogether"}, []edit{
		{engine + "fair.go", "g.sending < maxSharedSending", "false"},
	}},
	{"readers keep a mutex out", test{engine, "TestWaitingWriterHoldsBackReaders"}, []edit{
		{engine + "acquisition.go", "if busy.Kind == driver.Read &&", "if false &&"},
	}},
	{"a downgrade ignores a nested writer", test{engine, "TestDowngradeWaitsForNestedWriter"}, []edit{
		{engine + "downgrade.go", "slices.ContainsFunc(h.handles, writes)", "!slices.ContainsFunc(h.handles, func(hd *Handle) bool { return !writes(hd) })"},
	}},
	{"a reader can be upgraded", test{engine, "TestUpgradeIsDeadlock"}, []edit{
		{"mutex.go", "case outer.handle.Kind() == driver.Read:", "case false:"},
	}},
	{"a nested call shares a permit", test{engine, "TestNestedCallsNeverSharePermits"}, []edit{
		{"mutex.go", " && outer.Permits() == 0", ""},
	}},
	{"a permit shares an outer lock", test{engine, "TestNestedCallsNeverSharePermits"}, []edit{
		{"mutex.go", "m.kind == driver.Permit {\n\t\tif err := m.checkPermits", "false {\n\t\tif err := m.checkPermits"},
	}},
	{"permits are requested one at a time", test{engine, "TestPermitsOfOneClientAreAcquiredTogether"}, []edit{
		{engine + "fair.go", " || kind == driver.Permit", ""},
	}},
	{"a Multi keeps the caller's order", test{engine, "TestMultiMatchesModel"}, []edit{
		{"multi.go", "slices.Sorted(slices.Values(names))", "slices.Clone(names)"},
	}},
	{"a failed Multi keeps its names", test{engine, "TestFailedMultiHoldsNothing"}, []edit{
		{"multilease.go", "case len(l.leases) == 0:", "case true:"},
	}},
	{"a Multi waits on after a loss", test{engine, "TestMultiStartsAgainAfterALossWhileItWaits"}, []edit{
		{"multi.go", "lease.handle.CancelAtEnd(wait, stop)", ""},
	}},
	{"MaxHold runs while a Multi waits", test{engine, "TestMultiMaxHoldCountsFromTheLastName"}, []edit{
		{"multi.go", "cfg.DeferMaxHold = true", ""},
	}},
	{"each awaited name has a goroutine", test{engine, "TestAwaitedNamesNeedNoGoroutine"}, []edit{
		{engine + "pause.go", "e.watcher == nil", "true"},
	}},
	{"drift is ignored", test{engine, "TestMargin"}, []edit{
		{engine + "validity.go", "c.Drift(ttl)+c.StopTime+skew", "c.StopTime+skew"},
	}},
	{"suspended time is ignored", test{engine, "TestSuspendEndsLease"}, []edit{
		{"internal/clock/clock.go", "return t.Add(suspended)", "return t"},
	}},
	{"Extend sends no request", test{engine, "TestExtend"}, []edit{
		{engine + "extend.go", "if h.cause != nil || !h.validity.deadline.Before(now.Add(d)) {", "if true {"},
	}},
	{"a failed renewal is not retried in time", test{engine, "TestRenewalRecovers"}, []edit{
		{engine + "hold_renew.go", "now.Add(delay)", "now.Add(delay + h.cfg.TTL)"},
	}},
	{"a hold continues after the store lost it", test{engine, "TestRenewalFindsNothing"}, []edit{
		{engine + "loss.go", "errors.Is(err, driver.ErrGone), ", ""},
	}},
	{"a revocation is treated like any other error", test{engine, "TestRevoked"}, []edit{
		{engine + "loss.go", "case errors.Is(err, driver.ErrRevoked):", "case false:"},
	}},
	{"a hold is renewed after its end", test{engine, "TestRenewalFindsNothing"}, []edit{
		{engine + "hold_renew.go", "if h.untracked {", "if false {"},
		{engine + "hold_renew.go", "h.cause != nil || a.settled", "a.settled"},
		{engine + "hold_renew.go", "h.cause != nil || h.renewal.inFlight", "h.renewal.inFlight"},
		// The mutant stops after one renewal, because it would otherwise spin and hang the test.
		{engine + "hold_renew.go", "case h.cause != nil: //", "case h.cause != nil: h.renewal.inFlight = true //"},
		{engine + "hold.go", "h.engine.renewer.timers.Remove(&h.timer)", "if first { h.scheduleLocked(h.granted) }"},
	}},
	{"a loss releases the lock", test{engine, "TestRevoked"}, []edit{
		{engine + "hold.go", "h.cause = cause\n", "h.cause = cause\ngo h.engine.store.Release(h.values, h.record)\n"},
	}},
	{"Context().Err waits for the timer", test{engine, "TestStoppedProcess"}, []edit{
		{"context.go", "c.checkHeld()\n\treturn", "return"},
		{"context.go", "cause != nil && c.Context.Err() == nil", "false"},
		{engine + "hold.go", "after := h.endIfDueLocked(now)", "var after callbacks\n_ = now"},
	}},
	{"MaxHold is ignored", test{engine, "TestMaxHold"}, []edit{
		{engine + "hold.go", "if h.cfg.MaxHold == 0 ||", "if true ||"},
	}},
	{"AtLeast is ignored", test{engine, "TestAtLeast"}, []edit{
		{engine + "release.go", "max(0, h.cfg.MinHold-now.Sub(h.granted))", "0"},
	}},
	{"a grant with no time left reaches the caller", test{engine, "TestGrantComesLate"}, []edit{
		{engine + "handle.go", "left < h.timing().minUsable()", "false"},
	}},
	{"a grant for a canceled TryLock is kept", test{engine, "TestCancelAnywhere"}, []edit{
		{engine + "lock.go", "if !try.decided.CompareAndSwap(false, true) && h != nil {", "if false {"},
	}},
	{"a grant that races with a cancellation is kept", test{engine, "TestGrantRacesWithCancel"}, []edit{
		{engine + "waiter.go", "r.hold.discard()", ""},
	}},
	{"an acquire without a reply is not released", test{engine, "TestAbandonedGrantIsReleased"}, []edit{
		{engine + "requester.go", "if r.strayUntil.IsZero() && !r.queued {", "if true {"},
	}},
	{"a release is not repeated for a stray request", test{engine, "TestCanceledRequestArrivesLate"}, []edit{
		{engine + "reaper.go", "case err == nil && sent.Before(p.strayUntil):", "case false:"},
	}},
	{"a release is not repeated after a stall", test{engine, "TestRequestThatFollowsItsReleaseAfterAStallIsReleased"}, []edit{
		{engine + "reaper.go", "p.acceptsLate && !now.Before(p.strayUntil)", "false"},
	}},
	{"an abandoned owner ID is reused", test{engine, "TestReleaseArrivesAfterNextAcquire"}, []edit{
		{engine + "acquisition.go", "a.requester = nil\n", "\n"},
		{engine + "requester.go", "e.newOwner(cfg)", `e.newOwner(cfg)[:36] + ":1"`},
	}},
	{"Unlock depends on the caller's context", test{engine, "TestAbandonedGrantIsReleased"}, []edit{
		{engine + "waiter.go", "valuesOf(ctx)", "ctx"},
	}},
	{"an unconfirmed release is not retried", test{engine, "TestReleaseInBackground"}, []edit{
		{engine + "release.go", "p.release = again.send\n\th.engine.reaper.add(time.Now().Add(min(lockerr.RetryAfter(err), h.engine.timeout)), p)", "_ = p"},
	}},
	{"a repeated Unlock ignores a newer token", test{engine, "TestUnlockAgain"}, []edit{
		{engine + "rerelease.go", "case reply.Token == h.record.Token:", "case true:"},
	}},
	{"a release that found no hold succeeds", test{engine, "TestUnlockFindsNothing"}, []edit{
		{engine + "release.go", "if !reply.Freed {", "if false {"},
	}},
	{"locks are reentrant by default", test{engine, "TestDeadlock"}, []edit{
		{"mutex.go", "case !m.opts.Reentrant:", "case false:"},
	}},
	{"the first of several unlocks releases", test{engine, "TestReentrantAnyOrder"}, []edit{
		{engine + "release.go", "last := len(h.handles) == 0", "last := true"},
	}},
	{"Do does not report a loss", test{engine, "TestDoErrors"}, []edit{
		{"do.go", "if cause == nil {\n\t\treturn", "if true {\n\t\treturn"},
	}},
	{"Do fails if its release is not confirmed", test{engine, "TestDoReleaseNotConfirmed"}, []edit{
		{"do.go", "errors.Is(unlockErr, ErrLost)", "unlockErr != nil"},
	}},
	{"a local release does not wake waiters", test{engine, "TestLocalHandoffKeepsOptionsApart"}, []edit{
		{engine + "queue.go", "s.maybeAcquireLocked(q)\n\ts.maybeRemoveLocked(q)", "s.maybeRemoveLocked(q)"},
	}},
	{"a client never yields", test{engine, "TestYield"}, []edit{
		{engine + "fairness/fairness.go", "!f.yielding && f.lead == maxLead", "false"},
	}},
	{"two clients that take turns starve a third", test{engine, "TestFairShare"}, []edit{
		{engine + "fairness/fairness.go", "max(f.contenders, r.Waiters+1, 2)", "2"},
	}},
	{"a client forgets the contenders that yield", test{engine, "TestClientKeepsToItsShareOfACrowdWhoseOtherClientsYield"}, []edit{
		{engine + "fairness/fairness.go", "max(f.contenders, r.Waiters+1, 2)", "max(r.Waiters+1, 2)"},
	}},
	{"a client does not pause in a crowd", test{engine + "fairness/", "TestClientPausesAfterItsShareOfACrowdsRound"}, []edit{
		{engine + "fairness/fairness.go", "now.Add(crowdDelay)", "now"},
	}},
	{"a grant goes to a waiter with other options", test{engine, "TestGrantPassesToNextWaiter"}, []edit{
		{engine + "queue.go", "if w.cfg != *h.cfg {", "if false {"},
	}},
	{"a wait outlasts Patience", test{engine, "TestPatience"}, []edit{
		{engine + "lock.go", "patienceLeft(w, limits.Patience)", "patienceLeft(w, limits.Patience+time.Minute)"},
	}},
	{"Close does not end leases", test{engine, "TestCloseWithHolds"}, []edit{
		{engine + "close.go", "h.end(driver.ErrClosed)", "_, _ = h, driver.ErrClosed"},
	}},
	{"a dropped lease is no longer renewed", test{engine, "TestDroppedLeaseStaysHeld"}, []edit{
		{engine + "hold.go", "after = append(after, h.emitLaterLocked(Leaked, nil)...)", "h.renewal.inFlight = true"},
	}},
	{"each hold has its own goroutine", test{engine, "TestManyHolds"}, []edit{
		{engine + "engine.go", "h.scheduleLocked(h.granted)\n", "h.scheduleLocked(h.granted)\ne.tasks.start(func(ctx context.Context) { <-ctx.Done() })\n"},
	}},
	{"each waiter sends its own requests", test{engine, "TestThousandWaitersCostOne"}, []edit{
		{engine + "queue.go", " && !q.acquiring && q.backlogOf", " && q.backlogOf"},
	}},
	{"names are not validated", test{engine, "TestNames"}, []edit{
		{"internal/engine/check.go", "driver.CheckName(name)", `driver.CheckName("k")`},
	}},
	{"an inline request ignores cancellation", test{engine, "TestCancelInlineRequest"}, []edit{
		{engine + "requester.go", "r.last.NotAfter, &r.caller)", "r.last.NotAfter, nil)"},
	}},
	{"an inline request ignores Patience", test{engine, "TestPatience"}, []edit{
		{engine + "lock.go", "(limits.Patience < 0 || limits.Patience > timeout)", "timeout > 0"},
	}},
	{"Wait reports a holder from before the call", test{engine, "TestShortWaitAndKnownHolder"}, []edit{
		{engine + "status.go", "w.queue.outcomes >= w.firstOutcome", "true"},
	}},
	{"a full store ends an explicit Wait", test{engine, "TestExplicitLimitsAreHonored"}, []edit{
		{engine + "status.go", "if w.failIfFull {", "if true {"},
	}},
	{"a check for loss shortens the margin", test{engine, "TestAtLeastIsNotProlongedByChecks"}, []edit{
		{engine + "hold_renew.go", "v.deadline, v.expiry = h.validity.deadline, h.validity.expiry", ""},
	}},
	{"a check for loss prolongs the hold", test{engine, "TestAtLeastIsNotProlongedByChecks"}, []edit{
		{engine + "hold_renew.go", "request.TTL = h.cfg.BaseTTL", ""},
	}},
	{"Do reports only the first cause", test{engine, "TestDoReportsLaterLoss"}, []edit{
		{"do.go", "!errors.Is(cause, ErrLost)", "cause == nil"},
	}},
	{"the reaper does not check early for a stray request", test{engine, "TestCanceledRequestArrivesLate"}, []edit{
		{engine + "reaper.go", "if !reply.Freed || p.onReply != nil {", "if false {"},
	}},
	{"the reaper mistakes a known hold for a stray one", test{engine, "TestCanceledRequestArrivesLate"}, []edit{
		{engine + "reaper.go", "if !reply.Freed || p.onReply != nil {", "if !reply.Freed {"},
	}},
	{"requests never time out", test{engine, "TestTimeout"}, []edit{
		{"internal/timerq/timer.go", "t.fire()\n", "_ = t\n"},
	}},
	{"Unlock does not time out", test{engine, "TestUnlockIsBounded"}, []edit{
		{engine + "release.go", "now.Add(limit.Duration)", "now.Add(limit.Duration+time.Hour)"},
	}},
	{"renewals are not batched", test{engine, "TestRenewalsAreBatched"}, []edit{
		{engine + "validity.go", "return c.BaseTTL / 6", "return 0"},
	}},
	{"an overdue renewal is canceled", test{engine, "TestWaitersRecoverFromAnyFaults"}, []edit{
		{engine + "patient.go", "return !a.settled && a.hold.cause == nil", "return a.superseded == nil && !a.settled && a.hold.cause == nil"},
	}},
	{"a refill hands out tokens beyond its block", test{engine, "TestWaitersRecoverFromAnyFaults"}, []edit{
		{engine + "refill.go", "h.turn.next, h.turn.spare = first,", "h.turn.next, h.turn.spare = first+1,"},
	}},
	{"only the call that noticed a loss stays out", test{engine, "TestWaitersRecoverFromAnyFaults"}, []edit{
		{engine + "stayout.go", "case refusal != nil:", "case false:"},
	}},
	{"a waiter that gives up leaves its ticket", test{engine, "TestWaitersRecoverFromAnyFaults"}, []edit{
		{engine + "requester.go", "if r.strayUntil.IsZero() && !r.queued {", "if r.strayUntil.IsZero() {"},
	}},
	{"a waiter sleeps through the end of an outage", test{engine, "TestWaitersRecoverFromAnyFaults"}, []edit{
		{engine + "acquisition.go", "lockerr.RetryDelay(err, a.failures)", "lockerr.RetryDelay(err, a.failures) + time.Hour"},
	}},
	{"a lease starts on a reservation", test{engine, "TestFirstTermOnlyReservesTheLock"}, []edit{
		{engine + "validity.go", "v.TTL < c.TTL-roundingDrift || ", ""},
	}},
}
