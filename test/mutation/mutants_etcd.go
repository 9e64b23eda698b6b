package main

var etcdMutants = []mutant{
	{"etcd deletes a key whoever owns it", test{etcd, "TestB019LateReleaseSparesTheNextHold"}, []edit{
		{etcd + "release.go", ", rpc.HasValue(k.key, k.value)", ""},
	}},
	{"etcd releases another's hold", test{etcd, "TestConformance/ownership/release"}, []edit{
		{etcd + "release.go", "q.index(h.Owner)", "len(q.entries) - 1"},
	}},
	{"etcd renews the next owner's key", test{etcd, "TestConformance/retries/break-now"}, []edit{
		{etcd + "renew.go", " || !e.ownedBy(n.id.owner) || hs[i].Token != 0 && hs[i].Token != e.token()", ""},
	}},
	{"etcd grants a turn behind an older key", test{etcd, "TestTurnIsNotTakenBehindAnOlderKey"}, []edit{
		{etcd + "try.go", "conditions = append(conditions, rpc.NoneBefore(keys.Key, keys.RangeEnd, k.created))", "_ = keys"},
	}},
	{"etcd rounds a TTL down", test{etcd, "TestTTLIsRoundedUp"}, []edit{
		{etcd + "keystate.go", "(d + time.Second - 1)", "d"},
	}},
	{"etcd trusts a keep-alive from a former leader", test{etcd, "TestKeepAliveFromEarlierTerm"}, []edit{
		{etcd + "renew.go", "KeepAlive(ctx, ids, term)", "KeepAlive(ctx, ids, 0)"},
	}},
	{"etcd lets a late extension shorten a hold", test{etcd, "TestLateExtensionCannotShortenTheHold"}, []edit{
		{etcd + "renew.go", ", rpc.Unchanged(e.KeyValue)...", ""},
	}},
	{"etcd changes a token with each write", test{etcd, "TestLostReplyToExtension"}, []edit{
		{etcd + "format.go", "return e.CreateRevision", "return e.ModRevision"},
	}},
	{"etcd gives a free lock an earlier revision as its token", test{etcd, "TestConformance/fencing/same-owner"}, []edit{
		{etcd + "try.go", "= reply.Header.GetRevision(), reply", "= reply.Header.GetRevision()-1, reply"},
	}},
}
