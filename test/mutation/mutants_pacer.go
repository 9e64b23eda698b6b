package main

var pacerMutants = []mutant{
	{"the pacer keeps its best latency", test{apiTests, "TestLimitGrowsAfterTheLatencyJumpsCloseToTheTimeout"}, []edit{
		{engine + "pacer/limit.go", "\t}\n\tl.best = l.mean\n", "\t}\n"},
	}},
	{"the pacer takes no slots back", test{apiTests, "TestLimitsDoNotCreepUpOnASaturatedServer"}, []edit{
		{engine + "pacer/limit.go", "explained > minRetreat", "false"},
	}},
	{"the pacer ignores a caller's deadline", test{apiTests, "TestOverloadServesTheCallsThatCanMeetTheirDeadline"}, []edit{
		{engine + "pacer/pacer.go", "callerLeft < needed", "false"},
	}},
	{"the pacer cuts its limit at every timeout", test{apiTests, "TestRareTimeoutsAmongRepliesDoNotCutTheLimit"}, []edit{
		{engine + "pacer/pacer.go", "p.limit.timeouts > floodShare", "true"},
	}},
}
