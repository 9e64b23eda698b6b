package main

var redisMutants = []mutant{
	{"the Redis queue pairs a grant with a later request", test{redisTests, "TestLateGrantNotification"}, []edit{
		{redisQueue + "handoff.go", "request == t.request", "request <= t.request"},
	}},
	{"the Redis queue trusts an old notification", test{redisTests, "TestOldGrantNotification"}, []edit{
		{"store/redisstore/wait.go", "age > r.TTL/10", "age > r.TTL"},
	}},
	{"the Redis queue grants a long TTL", test{redisTests, "TestTicketLastsSecondsWhateverTheTTL"}, []edit{
		{redisScripts + "lua/lib/queue.lua", "math.min(op.ttl, firstTerm)", "math.min(op.ttl, maxLife)"},
	}},
	{"the Redis waiter counts on more than its reservation", test{redisTests, "TestOnlyARecentConfirmationOfTheFirstWaiterCounts"}, []edit{
		{redisQueue + "handoff.go", "t.term >= r.TTL", "true"},
	}},
	{"the Redis waiter counts from the notification", test{redisTests, "TestReleaseAsksTheNextWaiterToConfirm"}, []edit{
		{redisQueue + "handoff.go", "t.token, t.sent, t.grantedAt", "t.token, time.Now(), t.grantedAt"},
	}},
	{"the Redis queue trusts an old confirmation", test{redisTests, "TestOnlyARecentConfirmationOfTheFirstWaiterCounts"}, []edit{
		{redisScripts + "lua/inline/advance.lua", "left) < 100", "left) < 5000"},
	}},
	{"the Redis queue grants less than the confirmed TTL", test{redisTests, "TestFirstWaiterGetsItsWholeTTLWithoutARequest"}, []edit{
		{redisScripts + "lua/inline/handoff.lua", "confirmed or life", "life"},
		{redisScripts + "lua/lib/queue.lua", "ttl or first.life", "first.life"},
	}},
	{"the Redis reader does not look past a failed waiter", test{redisTests, "TestRefreshFindsFailedWaiter"}, []edit{
		{redisQueue + "poll.go", "left = max(p.ticketLeft, 0)", ""},
	}},
	{"the Redis queue grants permits for a reservation after an expiry", test{redisTests, "TestExpiryOnlyReservesPermits"}, []edit{
		{redisScripts + "lua/sem/queue.lua", "op.freed and t.grantable", "t.grantable"},
	}},
	{"the Redis queue grants without replicas", test{redisTests, "TestWhichTicketsAreGranted"}, []edit{
		{"store/redisstore/store.go", "o.Replicas == 0 && o.Tokens", "o.Tokens"},
	}},
	{"the Redis queue grants less than the stated life", test{redisTests, "TestReleaseGrantsTheStatedLife"}, []edit{
		{redisScripts + "lua/inline/handoff.lua", "confirmed or life", "confirmed or life - 2000"},
	}},
	{"the Redis queue grants to a dead client", test{redisTests, "TestDisconnectedTicketIsSkipped"}, []edit{
		{redisScripts + "lua/inline/handoff.lua", " and counts[2] == 1", ""},
	}},
	{"the Redis queue drops a reconnecting fair ticket", test{redisTests, "TestDisconnectedFairTickets"}, []edit{
		{redisScripts + "lua/lib/queue.lua", "elseif t.state == 'f' then", "elseif false then"},
	}},
	{"the Redis queue misses a lost notification", test{redisQueue, "TestRefreshWakesOwnerUnlessItStillWaits"}, []edit{
		{redisQueue + "refresh.go", "p.position == 0 || p.holdLeft < 0", "p.position == 0:\ncase p.holdLeft < 0"},
	}},
	{"token blocks run ahead of the Redis clock", test{redisScripts, "TestTokensGrowAfterCounterExpires"}, []edit{
		{redisScripts + "lua/batch.lua", "maxBlockLead = 50000", "maxBlockLead = 1e12"},
	}},
	{"the Redis store counts a shrunk token block as whole", test{redisTests, "TestNoBlocksAheadOfTheClock"}, []edit{
		{"store/redisstore/acquire.go", "last%2 != 0", "false"},
	}},
	{"a script ignores the token mark", test{redisScripts, "TestTokensGrowAfterCounterExpires"}, []edit{
		{redisScripts + "lua/inline/mark.lua", "mark >= clockToken and mark + 1", "false"},
	}},
	{"a script trusts a corrupt token mark", test{redisScripts, "TestCountersLastADayWithoutMark"}, []edit{
		{redisScripts + "lua/inline/mark.lua", "mark < 9e15 and ", ""},
	}},
	{"a script does not raise the token mark", test{redisScripts, "TestTokensGrowAfterCounterExpires"}, []edit{
		{redisScripts + "lua/inline/grant.lua", "if mark and token > mark then", "if false then"},
	}},
	{"a script does not raise a token mark that is ahead", test{redisScripts, "TestTokensGrowAfterCounterExpires"}, []edit{
		{redisScripts + "lua/lib/grant.lua", "token < base + 60000000", "false"},
	}},
	{"a script lets one counter raise all tokens", test{redisScripts, "TestCounterAheadOfMark"}, []edit{
		{redisScripts + "lua/lib/grant.lua", " and token < base + 60000000", ""},
	}},
	{"a script ignores the counter", test{redisScripts, "TestSeriesMatchesGeneralForm/hash/exact"}, []edit{
		{redisScripts + "lua/inline/grant.lua", " and previous < base", ""},
	}},
	{"a script ignores the deadline", test{redisScripts, "TestSeriesMatchesGeneralForm/hash/exact"}, []edit{
		{redisScripts + "lua/inline/usual.lua", " and now <= deadline", ""},
	}},
	{"a script trusts its survey for a repeated lock", test{redisScripts, "TestSeriesMatchesGeneralForm/hash/exact"}, []edit{
		{redisScripts + "lua/batch.lua", "seen and not seen[counter]", "seen"},
	}},
	{"a script overwrites a counter of another type", test{redisScripts, "TestSeriesMatchesGeneralForm/hash/exact"}, []edit{
		{redisScripts + "lua/inline/grant.lua", "keep, 'NX')", "keep)"},
	}},
	{"a script's survey overlooks the last queue", test{redisScripts, "TestSeriesMatchesGeneralForm/hash/exact"}, []edit{
		{redisScripts + "lua/inline/survey.lua", "3 * count - 1", "3 * count - 2"},
	}},
	{"a script reserves one token of a block", test{redisScripts, "TestBlocksDoNotOverlap"}, []edit{
		{redisScripts + "lua/lib/grant.lua", "base - 1) + block", "base - 1) + 1"},
	}},
	{"a script drops a counter early without a mark", test{redisScripts, "TestCountersLastADayWithoutMark"}, []edit{
		{redisScripts + "lua/inline/grant.lua", "not mark and '86400000' or ", ""},
	}},
	{"a script drops the counter of a minimum hold", test{redisScripts, "TestCounterFollowsHold"}, []edit{
		{redisScripts + "lua/lib/operation.lua", "keepCounter(op.counter, op.rest)", ""},
	}},
	{"a script answers from a replica", test{redisScripts, "TestBatchFailsOnReplica"}, []edit{
		{redisScripts + "lua/lib/grant.lua", "true, replicaError(lock)", "true, nil"},
	}},
	{"the Redis transport merges calls for different shards", test{redisTests, "TestBatchKeepsLocksOnTheirShards"}, []edit{
		{transport + "merge.go", "if !standalone {", "if false {"},
	}},
	{"the Redis transport trusts a proxy's INFO", test{redisTests, "TestBatchKeepsLocksOnTheirShards"}, []edit{
		{transport + "standalone.go", " && probe.Val() == runID", ""},
	}},
	{"the Redis transport ignores replicas in a batch", test{redisTests, "TestBatchWaitsForReplicas"}, []edit{
		{transport + "merge.go", ".checkReplicated(p.call)", ""},
	}},
	{"the Redis transport overlooks a resent batch", test{redisTests, "TestResentBatch"}, []edit{
		{transport + "merge.go", "p.call.sends.add(c.sends.count())", "_ = p"},
	}},
	{"the Redis transport fails a batch for one key", test{redisTests, "TestDeniedOperationFailsAlone"}, []edit{
		{transport + "merge.go", "refused := rediserr.IsReply(res.Err)", "refused := false"},
	}},
	{"the Redis transport loads the pinned script for a release", test{redisTests, "TestReleaseDoesNotLoadPinnedScript"}, []edit{
		{transport + "op.go", "batch.PinnedTo(\"any server\")", "batch"},
	}},
}
