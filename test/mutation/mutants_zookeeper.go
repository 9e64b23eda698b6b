package main

var zookeeperMutants = []mutant{
	{"ZooKeeper grants to the second ticket", test{zookeeper, "TestConformance/queueing/order"}, []edit{
		{zookeeper + "try.go", "position < q.front", "position <= q.front"},
	}},
	{"ZooKeeper repeats a release on another's ticket", test{zookeeper, "TestB019RepeatedReleaseSparesNextHold"}, []edit{
		{zookeeper + "release.go", "return t.owner == e.owner", "return true"},
	}},
	{"ZooKeeper renews a deleted node", test{zookeeper, "TestB009RenewalDoesNotRestoreDeletedNode"}, []edit{
		{zookeeper + "renew.go", "e.loss = event.Err", ""},
	}},
	{"ZooKeeper renews an expired hold", test{zookeeper, "TestConformance/expiry/late-renew"}, []edit{
		{zookeeper + "entry.go", " || e.waiting == 0 && !time.Now().Before(e.deadline)", ""},
	}},
	{"ZooKeeper counts a heartbeat that the leader may have missed", test{zkconn, "TestLifetimeCountsOnlyReportedHeartbeats"}, []edit{
		{zkconn + "lifetime.go", ">= l.timeout/4", ">= 0"},
	}},
	{"ZooKeeper promises more than its session", test{zkconn, "TestValidityEndsWithTheHoldOrTheSession"}, []edit{
		{zkconn + "lifetime.go", "min(elapsed+left, c.Timeout, deadline.Sub(sent))", "max(elapsed, deadline.Sub(sent))"},
	}},
	{"ZooKeeper takes a token from the parent's creation", test{zookeeper, "TestConformance/fencing/grows"}, []edit{
		{zookeeper + "try.go", "stat.Mzxid", "stat.Czxid"},
	}},
	{"ZooKeeper takes a waiter's token from the clock", test{zookeeper, "TestTokensGrowInGrantOrder"}, []edit{
		{zookeeper + "try.go", "= stat.Czxid", "= stat.Ctime"},
	}},
	{"ZooKeeper's refused tries refuse each other", test{zookeeper, "TestRefusedTryTakesNoTicket"}, []edit{
		{zookeeper + "try.go", "e.parent.contended && !r.Queue", "false && !r.Queue"},
	}},
	{"ZooKeeper refuses a try for a permit that was released", test{zookeeper, "TestTryDoesNotCountReleasedPermitBesideLaterTicket"}, []edit{
		{zookeeper + "semaphore.go", "again.pzxid != u.pzxid", "again.pzxid < u.pzxid"},
	}},
	{"ZooKeeper keeps its measured limit from the engine", test{zookeeper, "TestMeasuredLimitReachesTheFunctionGivenToPace"}, []edit{
		{zookeeper + "store.go", "s.pace = set", ""},
	}},
	{"ZooKeeper's connection reports its measured limit to nobody", test{zkconn, "TestLoginReportsTheMeasuredLimit"}, []edit{
		{zkconn + "conn.go", "d.Timeout, d.Pace", "d.Timeout, func(int) {}"},
	}},
}
