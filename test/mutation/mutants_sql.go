package main

// A mutated statement must still use all its parameters, or the server would refuse it in any test.
var sqlMutants = []mutant{
	{"PostgreSQL releases another's hold", test{postgres, "TestConformance/ownership/release"}, []edit{
		{postgres + "sql/release.sql", "owner = ($2::text[])[{index}]", "$2::text[] IS NOT NULL"},
	}},
	{"PostgreSQL renews another's hold", test{postgres, "TestConformance/ownership/renew"}, []edit{
		{postgres + "sql/renew.sql", "owner = ($2::text[])[{index}]", "$2::text[] IS NOT NULL"},
	}},
	{"PostgreSQL renews an expired hold", test{postgres, "TestConformance/expiry/late-renew"}, []edit{
		{postgres + "sql/renew.sql", " AND expires_at > now()", ""},
	}},
	{"PostgreSQL lets a renewal shorten a hold", test{postgres, "TestConformance/expiry/renew-keeps"}, []edit{
		{postgres + "sql/renew.sql", "greatest(expires_at, ", "("},
	}},
	{"PostgreSQL ignores a request's token floor", test{postgres, "TestConformance/fencing/floor"}, []edit{
		{postgres + "sql/acquire.sql", "$4::bigint + 1", "$4::bigint * 0"},
	}},
	{"PostgreSQL ignores the token of a concurrent grant", test{postgres, "TestBlockAfterConcurrentGrant"}, []edit{
		{postgres + "sql/acquire.sql", "greatest(l.token + 1 + $7, excluded.token)", "excluded.token"},
	}},
	{"PostgreSQL forgets the tokens of deleted rows", test{postgres, "TestTokensAfterCleanup"}, []edit{
		{postgres + "sql/sweep.sql", "max(token)", "min(token)"},
	}},
	{"MySQL releases another's hold", test{mysql, "TestConformance/ownership/release"}, []edit{
		{mysql + "statements.go", "AND owner = UNHEX(?)", "AND UNHEX(?) IS NOT NULL"},
	}},
	{"MySQL ignores the owners in a batch", test{mysql, "TestMixedBatch"}, []edit{
		{mysql + "statements.go", "AND CONCAT(name, X'00', owner) IN (", "AND '' NOT IN ("},
	}},
	{"MySQL takes any holder for the requester", test{mysql, "TestConformance/exclusion/one-owner"}, []edit{
		{mysql + "statements.go", "'held' AND owner = VALUES(owner)", "'held'"},
	}},
	{"MySQL renews a hold that expired while the statement waited", test{mysql, "TestLateRenewalDoesNotRevive"}, []edit{
		{mysql + "sql/renew.sql", "> $clock", "> LEAST($now, $clock)"},
	}},
	{"MySQL lets a renewal shorten a hold", test{mysql, "TestConformance/expiry/renew-keeps"}, []edit{
		{mysql + "sql/renew.sql", "GREATEST(expires_at, ", "("},
	}},
	{"MySQL ignores a row's last token", test{mysql, "TestTokensSurviveCleanupAndClockStep"}, []edit{
		{mysql + "sql/acquire.sql", "GREATEST(token + 1 + ", "GREATEST(1 + "},
	}},
	{"MySQL forgets the tokens of deleted rows", test{mysql, "TestTokensSurviveCleanupAndClockStep"}, []edit{
		{mysql + "sql/acquire.sql", "token_floor + 1,", "1,"},
	}},
	{"sqlstore confirms a renewal of another's hold", test{postgres, "TestConformance/ownership/renew"}, []edit{
		{sqlstore + "locks/store.go", "case c.Applied:", "case c.Applied || c.Row.Live():"},
	}},
	{"a spare connection may reach any server", test{postgres, "TestSparePoolFollowsOnlyItsPoolToAnotherServer"}, []edit{
		{postgres + "target.go", "own.server == spare.server", "true"},
	}},
	{"a spare connection may reach any database", test{postgres, "TestSparePoolOfAReusedConfigGrantsNoHeldLock"}, []edit{
		{postgres + "target.go", "own.database != spare.database", "false"},
	}},
	{"a spare connection may have any search path", test{postgres, "TestSparePoolOfAReusedConfigGrantsNoHeldLock"}, []edit{
		{postgres + "borrow.go", "own.path == spare.path", "true"},
	}},
	{"a spare connection may choose among lock tables", test{postgres, "TestOnlyTheApplicationsConnectionChoosesAmongTables"}, []edit{
		{postgres + "borrow.go", "samePath || !use.exact", "true"},
	}},
	{"dialers with the same code count as one", test{postgres, "TestSparePoolFollowsOnlyItsPoolToAnotherServer"}, []edit{
		{postgres + "target.go", " && own.peer == spare.peer", ""},
	}},
	{"sqlstore overstates a grant's validity", test{postgres, "TestConformance/expiry/validity"}, []edit{
		{sqlstore + "locks/store.go", "TTL: max(row.Left, r.TTL)", "TTL: row.Left + r.TTL"},
	}},
	{"a plain mutex has a long ticket", test{sqlstore + "locks/", "TestKilledWaiterDelaysAPlainMutexForAtMostASecond"}, []edit{
		{sqlstore + "wakeup/line.go", "return shortTicketTTL + l.sender.Stall", "return t.longTTL"},
	}},
	{"a release calls permits past earlier tickets", test{sqlstore + "wakeup/", "TestReleaseDoesNotCallPermitsPastEarlierTickets"}, []edit{
		{sqlstore + "wakeup/listen.go", "if t.isFirst() {", "if t.distance == 0 {"},
	}},
	{"a call leads into an erased lock", test{sqlstore + "wakeup/", "TestOnlyACallWithACurrentTokenGivesATurn"}, []edit{
		{sqlstore + "wakeup/listen.go", " && token >= t.token", ""},
	}},
	{"each fair caller reads its own place", test{sqlstore + "locks/", "TestThousandFairCallersOfOneClientShareTheirStatements"}, []edit{
		{sqlstore + "wakeup/ticket.go", "max(q.window, 1)", "len(q.stored)"},
	}},
	{"a renewal waits for room", test{sqlstore + "send/", "TestWhenAStatementGetsASecondConnection"}, []edit{
		{sqlstore + "send/gate.go", "overdue && r == Urgent && ", "false && "},
	}},
	{"a waiter forgets the token that refused it", test{sqlstore + "locks/", "TestWaiterStaysOutIfTheRowIsErasedBeforeItsFirstPoll"}, []edit{
		{sqlstore + "locks/wait.go", "&seen, token)", "&seen, 0*token)"},
	}},
	{"sqlstore hands out tokens that it has not reserved", test{postgres, "TestBlocksAheadOfTheClock"}, []edit{
		{sqlstore + "locks/store.go", " Spare: spare,", ""},
	}},
}
