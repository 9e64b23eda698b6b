package main

var sqliteMutants = []mutant{
	{"a SQLite grant does not raise the floor", test{sqlite, "TestGrantMovesCounterToFloor"}, []edit{
		{sqlite + "token.go", "q.Exec(\"raise_floor\", token)", "nil"},
	}},
	{"a SQLite grant keeps an older client's counter", test{sqlite, "TestGrantMovesCounterToFloor"}, []edit{
		{sqlite + "token.go", "if n.counter != 0 {", "if false {"},
	}},
	{"SQLite forgets purged counters", test{sqlite, "TestIdleNamesArePurged"}, []edit{
		{sqlite + "token.go", "token = max(token, purged)", ""},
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
