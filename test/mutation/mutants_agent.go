package main

const agent, shard = "cmd/holdfast/internal/agent/", "shard/"

// These features are built on the public API.
var agentAndShardMutants = []mutant{
	{"the agent unlocks when a lease is revoked", test{agent, "TestLockOutlastsThePromise"}, []edit{
		{agent + "call.go", "\t\treturn nil, problemOf(err)", "c.endLocked(problemOf(err), report{})\nreturn nil, problemOf(err)"},
	}},
	{"the agent leaves no margin after a promise", test{agent, "TestLockOutlastsThePromise"}, []edit{
		{agent + "call.go", "deadline.Add(c.lease.Margin())", "deadline"},
	}},
	{"the agent promises the TTL", test{agent, "TestValidityIsWhatTheStoreHasConfirmed"}, []edit{
		{agent + "call.go", "time.Until(deadline)", "c.spec.TTL.duration()"},
	}},
	{"an old request carries a grant", test{agent, "TestLongWaitsKeepTheirOrderAndGetFreshGrants"}, []edit{
		{agent + "call.go", "> freshLimit", "> pollLimit"},
	}},
	{"a PUT acquires after its DELETE", test{agent, "TestRequestsCanBeRepeatedAndReordered"}, []edit{
		{agent + "handover.go", "a.find(id, true)", "a.find(id, false)"},
	}},
	{"a tick that nobody has collected counts", test{agent, "TestUncollectedTickIsUndone"}, []edit{
		{agent + "call_end.go", "r.Outcome = notStarted", ""},
	}},
	{"polls keep a grant that nobody collects", test{agent, "TestPollsDoNotKeepAGrantThatNobodyCollects"}, []edit{
		{agent + "call.go", "c.poller = nil", ""},
	}},
	{"an agent does not wait for an outcome", test{agent, "TestOutcomeIsAwaitedThroughAnOutage"}, []edit{
		{agent + "call_end.go", "c.spec.Kind == kindOnce && r.matters()", "false"},
	}},
	{"an adoption is abandoned like a wait", test{agent, "TestAdoptionCanBeCollectedLate"}, []edit{
		{agent + "call.go", "case c.spec.isAdoption():", "case false:"},
	}},
	{"an adoption that nobody collects delays a shutdown", test{agent, "TestAdoptionThatIsGivenUpReleasesItsLock"}, []edit{
		{agent + "agent.go", "if c.spec.isAdoption() {", "if false {"},
	}},
	{"the wrapper takes a caller's pid on trust", test{"cmd/holdfast/", "TestAgentKeepsTheLeaseOfACallerThatIsNoDescendant"}, []edit{
		{"cmd/holdfast/internal/cli/agentcmd/program.go", " && proc.MayOwnConnection(pid, from, to)", ""},
	}},
	{"the wrapper's exit frees another process's lock on SQLite", test{"cmd/holdfast/", "TestAgentKeepsTheLeaseOfACallerThatIsNoDescendant"}, []edit{
		{"cmd/holdfast/internal/cli/agentcmd/agent.go", "case promised > 0 && exitWouldFree:", "case promised < 0 && exitWouldFree:"},
	}},
	{"SQLite frees the locks of a killed private agent", test{"store/sqlitestore/", "TestKilledProxyKeepsItsLocksUntilTheyExpire"}, []edit{
		{"store/sqlitestore/opendb.go", "if s.info.Proxy {", "if false {"},
	}},
	{"a shard is unlocked while its function runs", test{shard, "TestShardMovesOnlyAfterItsFunctionHasReturned"}, []edit{
		{shard + "tasks.go", "t.stop()", "_ = t.lease.Unlock()"},
	}},
	{"a revoked worker joins again", test{shard, "TestRunEndsAndFreesItsShards"}, []edit{
		{shard + "worker.go", "m.permit.Check(); errors.Is(err, holdfast.ErrLost)", "m.permit.Check(); err != nil"},
	}},
	{"the newest workers get the larger shares", test{"test/shards/", "TestGroupInVirtualTime"}, []edit{
		{shard + "members.go", "a.Token, b.Token", "b.Token, a.Token"},
	}},
	{"each newcomer gets a share", test{"test/shards/", "TestBadWorkersInVirtualTime"}, []edit{
		{shard + "members.go", "places < 0", "false"},
	}},
	{"a worker that has never had a shard counts as proven", test{"test/shards/", "TestBadWorkersInVirtualTime"}, []edit{
		{shard + "worker.go", "m.post(trial, untried)", "_ = trial"},
	}},
	{"a departing worker keeps its share", test{"test/shards/", "TestBadWorkersInVirtualTime"}, []edit{
		{shard + "worker.go", "m.post(present, aside)", "_ = present"},
	}},
	{"a worker ignores that its permit was erased", test{shard, "TestLossOfDataStopsAllShardsBeforeAnyStarts"}, []edit{
		{shard + "worker.go", "return errErased", "return nil"},
	}},
}
