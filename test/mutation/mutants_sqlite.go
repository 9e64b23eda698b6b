package main

var sqliteMutants = []mutant{
	{"a SQLite grant does not raise the floor", test{sqlite, "TestGrantMovesCounterToFloor"}, []edit{
		{sqlite + "token.go", "c.q.Exec(\"raise_floor\", token)", "nil"},
	}},
	{"a SQLite grant keeps the counters of v0.1.0", test{sqlite, "TestGrantMovesCounterToFloor"}, []edit{
		{sqlite + "token.go", "if c.hasCounters {", "if false {"},
	}},
	{"SQLite forgets deleted counters", test{sqlite, "TestTokensGrowAfterCountersOfOtherNamesAreDeleted"}, []edit{
		{sqlite + "lookup.go", "max(f.number(), counter)", "f.number()"},
	}},
	{"a SQLite claim does not extend the offer", test{sqlite, "TestClaimExtendsOffer"}, []edit{
		{sqlite + "try.go", "c.now, expires, int64(ttl))", "c.now, 0, int64(ttl))"},
	}},
	{"an expired SQLite offer can be claimed", test{sqlite, "TestExpiredOfferIsNotClaimed"}, []edit{
		{sqlite + "change.go", "c.hold.owner == owner && c.left() > 0", "c.hold.owner == owner"},
	}},
	{"a SQLite offer keeps another boot ID", test{sqlite, "TestOfferFromOtherBoot"}, []edit{
		{sqlite + "try.go", "if h.boot != own.boot {", "if false {"},
	}},
}
