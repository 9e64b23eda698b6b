package main

var engineMutants = []mutant{
	{"the deadline counts from the reply", test{apiTests, "TestDeadlineCountsFromSending"}, []edit{
		{engine + "validity.go", "clock.FromSystem(v.Sent, suspended)", "clock.FromSystem(time.Now(), suspended)"},
	}},
	{"the margin is ignored", test{apiTests, "TestMargin"}, []edit{
		{engine + "validity.go", "return min(c.Drift(ttl)+c.StopTime+skew, ttl/2)", "return 0"},
	}},
	{"a session does not limit the margin", test{apiTests, "TestSessionShorterThanTTL"}, []edit{
		{engine + "session.go", "c.StopTime = min(c.StopTime, timeout/10)", ""},
	}},
	{"a margin may exceed the session", test{apiTests, "TestSessionRefusesLongMargin"}, []edit{
		{engine + "session.go", "<= h.session/4", ">= 0"},
	}},
	{"a session cuts a NoRenew lease short", test{apiTests, "TestSessionNoRenewLastsForItsTTL"}, []edit{
		{engine + "session.go", "return h.session > 0 &&", "return h.session < 0 &&"},
	}},
	{"an extension may fall short", test{apiTests, "TestSessionRefusesLongExtension"}, []edit{
		{engine + "extend.go", "!h.validity.deadline.Before(ext.until)", "true"},
	}},
	{"a canceled waiter leaves its ticket", test{apiTests, "TestTicketEndsWithTheWait"}, []edit{
		{engine + "requester.go", "r.queued, r.after = r.queue, busy", "r.after = busy"},
	}},
	{"a hold is passed to a later call", test{apiTests, "TestLaterCallGetsNoReservedToken"}, []edit{
		{engine + "handoff.go", "w.number <= h.lastWaiter.Load()", "true"},
	}},
	{"a hold is passed with the same token", test{apiTests, "TestLocalHandoff"}, []edit{
		{engine + "handoff.go", "token: h.turn.next,", "token: h.turn.token,"},
	}},
	{"a refill serves calls that began after it", test{apiTests, "TestCallDuringARefillGetsNoneOfItsTokens"}, []edit{
		{engine + "refill.go", "Store(lastWaiter)", "Store(lastWaiter + 1)"},
	}},
	{"a refill continues the previous block", test{apiTests, "TestHoldIsRefilledThreeTimes"}, []edit{
		{engine + "refill.go", "h.turn.next, h.turn.spare =", "_, h.turn.spare ="},
	}},
	{"a late refill passes the hold on", test{apiTests, "TestHoldIsReleasedIfARefillCannotHelp"}, []edit{
		{engine + "refill.go", "return h.canPassLocked(now)", "return true"},
	}},
	{"a refill hides a loss", test{apiTests, "TestUnlockReportsALossThatARefillFinds"}, []edit{
		{engine + "refill.go", "return h.releaseNow(now)", "_ = h.releaseNow(now)\nreturn nil"},
	}},
	{"a refill prolongs Unlock", test{apiTests, "TestRefillCountsTowardTheLimitOfUnlock"}, []edit{
		{engine + "refill.go", "h.releaseNow(now)", "h.releaseNow(h.engine.clock.Now())"},
	}},
	{"a hold is passed beyond its block", test{apiTests, "TestLocalHandoffStaysInItsBlock"}, []edit{
		{engine + "handoff.go", "h.turn.spare > 0 && ", ""},
	}},
	{"a hold is passed for too long", test{apiTests, "TestLocalHandoff"}, []edit{
		{engine + "handoff.go", "now.Sub(h.granted) < handoffWindow", "true"},
	}},
	{"a hold is passed to a waiter with other options", test{apiTests, "TestLocalHandoffKeepsOptionsApart"}, []edit{
		{engine + "handoff.go", "if w.cfg != cfg {", "if false {"},
	}},
	{"a hold is passed despite its options", test{apiTests, "TestLocalHandoff"}, []edit{
		{engine + "handoff.go", "!cfg.allowsLocalHandoff()", "false"},
	}},
	{"a hold whose successor left is kept", test{apiTests, "TestSuccessorLeavesDuringHandoff"}, []edit{
		{engine + "handoff.go", "\t\th.discard()\n", ""},
	}},
	{"a former caller reenters a passed hold", test{apiTests, "TestPassedLeasesAreIndependent"}, []edit{
		{engine + "handle.go", "outer != nil &&", "false &&"},
	}},
	{"a notified grant ignores a suspend", test{apiTests, "TestNotifiedGrantIsConfirmedAfterSuspend"}, []edit{
		{engine + "requester.go", "handoff && suspended == r.suspended", "handoff && true"},
	}},
	{"a notified grant goes to a later call", test{apiTests, "TestNotifiedGrantIsConfirmedForLaterCall"}, []edit{
		{engine + "acquisition.go", "w.number <= a.arrivals", "true"},
	}},
	{"a notified grant is never confirmed", test{apiTests, "TestNotifiedGrant"}, []edit{
		{engine + "requester.go", "r.cfg.needsConfirmation(g.Validity)", "false"},
	}},
	{"a notified grant cuts the margin", test{apiTests, "TestNotifiedGrant"}, []edit{
		{engine + "validity.go", "v.TTL < c.TTL-roundingDrift || ", ""},
	}},
	{"fair calls overtake each other", test{apiTests, "TestSlowFairCallKeepsItsPlace"}, []edit{
		{engine + "fair.go", "if g.canSend(key.Kind) {", "if true {"},
	}},
	{"readers send one at a time", test{apiTests, "TestReadersOfOneClientAcquireTogether"}, []edit{
		{engine + "fair.go", "g.sending < maxSharedSending", "false"},
	}},
	{"readers keep a mutex out", test{apiTests, "TestWaitingWriterHoldsBackReaders"}, []edit{
		{engine + "acquisition.go", "if busy.Kind == driver.Read &&", "if false &&"},
	}},
	{"a downgrade ignores a nested writer", test{apiTests, "TestDowngradeWaitsForNestedWriter"}, []edit{
		{engine + "downgrade.go", "slices.ContainsFunc(h.handles, writes)", "!slices.ContainsFunc(h.handles, func(hd *Handle) bool { return !writes(hd) })"},
	}},
	{"a reader can be upgraded", test{apiTests, "TestUpgradeIsDeadlock"}, []edit{
		{"nesting.go", "case outer.handle.Kind() == driver.Read:", "case false:"},
	}},
	{"a nested call shares a permit", test{apiTests, "TestNestedCallsNeverSharePermits"}, []edit{
		{"nesting.go", " && outer.Permits() == 0", ""},
	}},
	{"a permit shares an outer lock", test{apiTests, "TestNestedCallsNeverSharePermits"}, []edit{
		{"nesting.go", "if m.kind == driver.Permit {", "if false {"},
	}},
	{"permits are requested one at a time", test{apiTests, "TestPermitsOfOneClientAreAcquiredTogether"}, []edit{
		{engine + "fair.go", " || kind == driver.Permit", ""},
	}},
	{"a Multi keeps the caller's order", test{apiTests, "TestMultiMatchesModel"}, []edit{
		{"multi.go", "slices.Sorted(slices.Values(names))", "slices.Clone(names)"},
	}},
	{"a failed Multi keeps its names", test{apiTests, "TestFailedMultiHoldsNothing"}, []edit{
		{"multilease.go", "case len(l.leases) == 0:", "case true:"},
	}},
	{"a Multi waits on after a loss", test{apiTests, "TestMultiStartsAgainAfterALossWhileItWaits"}, []edit{
		{"multi.go", "lease.handle.CancelAtEnd(wait, stop)", ""},
	}},
	{"MaxHold runs while a Multi waits", test{apiTests, "TestMultiMaxHoldCountsFromTheLastName"}, []edit{
		{"multi.go", "cfg.DeferMaxHold = true", ""},
	}},
	{"each awaited name has a goroutine", test{apiTests, "TestAwaitedNamesNeedNoGoroutine"}, []edit{
		{engine + "pause.go", "e.watcher == nil", "true"},
	}},
	{"drift is ignored", test{apiTests, "TestMargin"}, []edit{
		{engine + "validity.go", "c.Drift(ttl)+c.StopTime+skew", "c.StopTime+skew"},
	}},
	{"suspended time is ignored", test{apiTests, "TestSuspendEndsLease"}, []edit{
		{"internal/clock/clock.go", "return t.Add(suspended)", "return t"},
	}},
	{"Extend sends no request", test{apiTests, "TestExtend"}, []edit{
		{engine + "extend.go", "if h.cause != nil || !h.validity.deadline.Before(now.Add(d)) {", "if true {"},
	}},
	{"a failed renewal is not retried in time", test{apiTests, "TestRenewalRecovers"}, []edit{
		{engine + "hold_renew.go", "now.Add(delay)", "now.Add(delay + h.cfg.TTL)"},
	}},
	{"a hold continues after the store lost it", test{apiTests, "TestRenewalFindsNothing"}, []edit{
		{engine + "loss.go", "errors.Is(err, driver.ErrGone), ", ""},
	}},
	{"a revocation is treated like any other error", test{apiTests, "TestRevoked"}, []edit{
		{engine + "loss.go", "case errors.Is(err, driver.ErrRevoked):", "case false:"},
	}},
	{"a hold is renewed after its end", test{apiTests, "TestRenewalFindsNothing"}, []edit{
		{engine + "hold_renew.go", "if h.untracked {", "if false {"},
		{engine + "hold_renew.go", "h.cause != nil || a.settled", "a.settled"},
		{engine + "hold_renew.go", "h.cause != nil || h.renewal.inFlight", "h.renewal.inFlight"},
		// The mutant stops after one renewal, because it would otherwise spin and hang the test.
		{engine + "hold_renew.go", "case h.cause != nil: //", "case h.cause != nil: h.renewal.inFlight = true //"},
		{engine + "hold.go", "h.engine.renewer.timers.Remove(&h.timer)", "if first { h.scheduleLocked(h.granted) }"},
	}},
	{"a loss releases the lock", test{apiTests, "TestRevoked"}, []edit{
		{engine + "hold.go", "h.cause = cause\n", "h.cause = cause\ngo h.engine.store.Release(h.values, h.record)\n"},
	}},
	{"Context().Err waits for the timer", test{apiTests, "TestStoppedProcess"}, []edit{
		{"context.go", "c.checkHeld()\n\treturn", "return"},
		{"context.go", "cause != nil && c.Context.Err() == nil", "false"},
		{engine + "hold.go", "after := h.endIfDueLocked(now)", "var after callbacks\n_ = now"},
	}},
	{"MaxHold is ignored", test{apiTests, "TestMaxHold"}, []edit{
		{engine + "hold.go", "if h.cfg.MaxHold == 0 ||", "if true ||"},
	}},
	{"AtLeast is ignored", test{apiTests, "TestAtLeast"}, []edit{
		{engine + "release.go", "max(0, h.cfg.MinHold-now.Sub(h.granted))", "0"},
	}},
	{"a grant with no time left reaches the caller", test{apiTests, "TestGrantComesLate"}, []edit{
		{engine + "handle.go", "left < h.timing().minUsable()", "false"},
	}},
	{"a grant for a canceled TryLock is kept", test{apiTests, "TestCancelAnywhere"}, []edit{
		{engine + "lock.go", "if !try.decided.CompareAndSwap(false, true) && h != nil {", "if false {"},
	}},
	{"a grant that races with a cancellation is kept", test{apiTests, "TestGrantRacesWithCancel"}, []edit{
		{engine + "waiter.go", "r.hold.discard()", ""},
	}},
	{"an acquire without a reply is not released", test{apiTests, "TestAbandonedGrantIsReleased"}, []edit{
		{engine + "requester.go", "if r.strayUntil.IsZero() && !r.queued {", "if true {"},
	}},
	{"a release is not repeated for a stray request", test{apiTests, "TestCanceledRequestArrivesLate"}, []edit{
		{engine + "reaper.go", "case err == nil && sent.Before(p.strayUntil):", "case false:"},
	}},
	{"a release is not repeated after a stall", test{apiTests, "TestRequestThatFollowsItsReleaseAfterAStallIsReleased"}, []edit{
		{engine + "reaper.go", "p.acceptsLate && !now.Before(p.strayUntil)", "false"},
	}},
	{"an abandoned owner ID is reused", test{apiTests, "TestReleaseArrivesAfterNextAcquire"}, []edit{
		{engine + "acquisition.go", "a.requester = nil\n", "\n"},
		{engine + "requester.go", "e.newOwner(cfg)", `e.newOwner(cfg)[:36] + ":1"`},
	}},
	{"Unlock depends on the caller's context", test{apiTests, "TestAbandonedGrantIsReleased"}, []edit{
		{engine + "waiter.go", "valuesOf(ctx)", "ctx"},
	}},
	{"an unconfirmed release is not retried", test{apiTests, "TestReleaseInBackground"}, []edit{
		{engine + "release.go", "p.release = again.send\n\th.engine.reaper.add(time.Now().Add(min(lockerr.RetryAfter(err), h.engine.timeout)), p)", "_ = p"},
	}},
	{"a repeated Unlock ignores a newer token", test{apiTests, "TestUnlockAgain"}, []edit{
		{engine + "rerelease.go", "case reply.Token == h.record.Token:", "case true:"},
	}},
	{"a release that found no hold succeeds", test{apiTests, "TestUnlockFindsNothing"}, []edit{
		{engine + "release.go", "if !reply.Freed {", "if false {"},
	}},
	{"locks are reentrant by default", test{apiTests, "TestDeadlock"}, []edit{
		{"nesting.go", "case !m.opts.Reentrant:", "case false:"},
	}},
	{"the first of several unlocks releases", test{apiTests, "TestReentrantAnyOrder"}, []edit{
		{engine + "release.go", "last := len(h.handles) == 0", "last := true"},
	}},
	{"Do does not report a loss", test{apiTests, "TestDoErrors"}, []edit{
		{"do.go", "if cause == nil {\n\t\treturn", "if true {\n\t\treturn"},
	}},
	{"Do fails if its release is not confirmed", test{apiTests, "TestDoReleaseNotConfirmed"}, []edit{
		{"do.go", "errors.Is(unlockErr, ErrLost)", "unlockErr != nil"},
	}},
	{"a local release does not wake waiters", test{apiTests, "TestLocalHandoffKeepsOptionsApart"}, []edit{
		{engine + "queue.go", "s.maybeAcquireLocked(q)\n\ts.maybeRemoveLocked(q)", "s.maybeRemoveLocked(q)"},
	}},
	{"a client never yields", test{apiTests, "TestYield"}, []edit{
		{engine + "fairness/fairness.go", "!f.yielding && f.lead == maxLead", "false"},
	}},
	{"two clients that take turns starve a third", test{apiTests, "TestFairShare"}, []edit{
		{engine + "fairness/fairness.go", "max(f.contenders, r.Waiters+1, 2)", "2"},
	}},
	{"a client forgets the contenders that yield", test{apiTests, "TestClientKeepsToItsShareOfACrowdWhoseOtherClientsYield"}, []edit{
		{engine + "fairness/fairness.go", "max(f.contenders, r.Waiters+1, 2)", "max(r.Waiters+1, 2)"},
	}},
	{"a client does not pause in a crowd", test{engine + "fairness/", "TestClientPausesAfterItsShareOfACrowdsRound"}, []edit{
		{engine + "fairness/fairness.go", "now.Add(crowdDelay)", "now"},
	}},
	{"a grant goes to a waiter with other options", test{apiTests, "TestGrantPassesToNextWaiter"}, []edit{
		{engine + "queue.go", "if w.cfg != *h.cfg {", "if false {"},
	}},
	{"a wait outlasts Patience", test{apiTests, "TestPatience"}, []edit{
		{engine + "lock.go", "patienceLeft(w, limits.Patience)", "patienceLeft(w, limits.Patience+time.Minute)"},
	}},
	{"Close does not end leases", test{apiTests, "TestCloseWithHolds"}, []edit{
		{engine + "close.go", "h.end(driver.ErrClosed)", "_, _ = h, driver.ErrClosed"},
	}},
	{"a dropped lease is no longer renewed", test{apiTests, "TestDroppedLeaseStaysHeld"}, []edit{
		{engine + "hold.go", "after = append(after, h.emitLaterLocked(Leaked, nil)...)", "h.renewal.inFlight = true"},
	}},
	{"each hold has its own goroutine", test{apiTests, "TestManyHolds"}, []edit{
		{engine + "engine.go", "h.scheduleLocked(h.granted)\n", "h.scheduleLocked(h.granted)\ne.tasks.start(func(ctx context.Context) { <-ctx.Done() })\n"},
	}},
	{"each waiter sends its own requests", test{apiTests, "TestThousandWaitersCostOne"}, []edit{
		{engine + "queue.go", " && !q.acquiring && q.backlogOf", " && q.backlogOf"},
	}},
	{"names are not validated", test{apiTests, "TestNames"}, []edit{
		{"internal/engine/check.go", "driver.CheckName(name)", `driver.CheckName("k")`},
	}},
	{"an inline request ignores cancellation", test{apiTests, "TestCancelInlineRequest"}, []edit{
		{engine + "requester.go", "r.last.NotAfter, &r.caller)", "r.last.NotAfter, nil)"},
	}},
	{"an inline request ignores Patience", test{apiTests, "TestPatience"}, []edit{
		{engine + "lock.go", "(limits.Patience < 0 || limits.Patience > timeout)", "timeout > 0"},
	}},
	{"Wait reports a holder from before the call", test{apiTests, "TestShortWaitAndKnownHolder"}, []edit{
		{engine + "status.go", "w.queue.outcomes >= w.firstOutcome", "true"},
	}},
	{"a full store ends an explicit Wait", test{apiTests, "TestExplicitLimitsAreHonored"}, []edit{
		{engine + "status.go", "if w.failIfFull {", "if true {"},
	}},
	{"a check for loss shortens the margin", test{apiTests, "TestAtLeastIsNotProlongedByChecks"}, []edit{
		{engine + "hold_renew.go", "v.deadline, v.expiry = h.validity.deadline, h.validity.expiry", ""},
	}},
	{"a check for loss prolongs the hold", test{apiTests, "TestAtLeastIsNotProlongedByChecks"}, []edit{
		{engine + "hold_renew.go", "request.TTL = h.cfg.BaseTTL", ""},
	}},
	{"Do reports only the first cause", test{apiTests, "TestDoReportsLaterLoss"}, []edit{
		{"do.go", "!errors.Is(cause, ErrLost)", "cause == nil"},
	}},
	{"the reaper does not check early for a stray request", test{apiTests, "TestCanceledRequestArrivesLate"}, []edit{
		{engine + "reaper.go", "if !reply.Freed || p.onReply != nil {", "if false {"},
	}},
	{"the reaper mistakes a known hold for a stray one", test{apiTests, "TestCanceledRequestArrivesLate"}, []edit{
		{engine + "reaper.go", "if !reply.Freed || p.onReply != nil {", "if !reply.Freed {"},
	}},
	{"requests never time out", test{apiTests, "TestTimeout"}, []edit{
		{"internal/timerq/timer.go", "t.fire()\n", "_ = t\n"},
	}},
	{"Unlock does not time out", test{apiTests, "TestUnlockIsBounded"}, []edit{
		{engine + "release.go", "now.Add(limit.Duration)", "now.Add(limit.Duration+time.Hour)"},
	}},
	{"renewals are not batched", test{apiTests, "TestRenewalsAreBatched"}, []edit{
		{engine + "validity.go", "return c.BaseTTL / 6", "return 0"},
	}},
	{"an overdue renewal is canceled", test{apiTests, "TestWaitersRecoverFromAnyFaults"}, []edit{
		{engine + "patient.go", "return !a.settled && a.hold.cause == nil", "return a.superseded == nil && !a.settled && a.hold.cause == nil"},
	}},
	{"a refill hands out tokens beyond its block", test{apiTests, "TestWaitersRecoverFromAnyFaults"}, []edit{
		{engine + "refill.go", "h.turn.next, h.turn.spare = first,", "h.turn.next, h.turn.spare = first+1,"},
	}},
	{"only the call that noticed a loss stays out", test{apiTests, "TestWaitersRecoverFromAnyFaults"}, []edit{
		{engine + "stayout.go", "case refusal != nil:", "case false:"},
	}},
	{"a waiter that gives up leaves its ticket", test{apiTests, "TestWaitersRecoverFromAnyFaults"}, []edit{
		{engine + "requester.go", "if r.strayUntil.IsZero() && !r.queued {", "if r.strayUntil.IsZero() {"},
	}},
	{"a waiter sleeps through the end of an outage", test{apiTests, "TestWaitersRecoverFromAnyFaults"}, []edit{
		{engine + "acquisition.go", "lockerr.RetryDelay(err, a.failures)", "lockerr.RetryDelay(err, a.failures) + time.Hour"},
	}},
	{"a lease starts on a reservation", test{apiTests, "TestFirstTermOnlyReservesTheLock"}, []edit{
		{engine + "validity.go", "v.TTL < c.TTL-roundingDrift || ", ""},
	}},
}
