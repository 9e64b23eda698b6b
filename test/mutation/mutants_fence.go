package main

const fence = "fence/"

var fenceMutants = []mutant{
	{"the fence never unwraps GORM's value", test{fence, "TestCheckTxFindsTheTransactionInALibrarysValue"}, []edit{
		{fence + "internal/sqltx/foreign.go", "pool.IsValid() {", "false {"},
	}},
	{"the fence keeps the counters of a session that was reset", test{fence, "TestMySQLRefusesAnOldSnapshotAfterTheCountersWereReset"}, []edit{
		{fence + "internal/snapshot/snapshot.go", "if !follows {", "if false {"},
	}},
	{"the fence takes Galera's log for InnoDB", test{fence, "TestGaleraCheckChangesNoResultOfACorrectProgram"}, []edit{
		{fence + "internal/snapshot/snapshot.go", "c.galera = true", "c.galera = false"},
	}},
	{"the fence takes InnoDB for Galera's log", test{fence, "TestGaleraCheckChangesNoResultOfACorrectProgram"}, []edit{
		{fence + "internal/snapshot/snapshot.go", "return engines != 2, err", "return false, err"},
	}},
	{"a repeated fence ignores another holder's write", test{fence, "TestMySQLLeaseMayRepeatItsFenceOnlyInOneTransaction"}, []edit{
		{fence + "internal/snapshot/admit.go", "p.old || overtaken {", "p.old || overtaken && false {"},
	}},
}
