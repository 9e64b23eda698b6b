package main

const fence, fenceTests = "fence/", "fence/integration/"

var fenceMutants = []mutant{
	{"the fence never unwraps GORM's value", test{fenceTests, "TestCheckTxFindsTheTransactionInALibrarysValue"}, []edit{
		{fence + "internal/sqltx/foreign.go", "pool.IsValid() {", "false {"},
	}},
	{"the fence keeps the counters of a session that was reset", test{fenceTests, "TestMySQLRefusesAnOldSnapshotAfterTheCountersWereReset"}, []edit{
		{fence + "internal/snapshot/snapshot.go", "if !follows {", "if false {"},
	}},
	{"the fence takes Galera's log for InnoDB", test{fenceTests, "TestGaleraCheckChangesNoResultOfACorrectProgram"}, []edit{
		{fence + "internal/snapshot/snapshot.go", "c.galera = true", "c.galera = false"},
	}},
	{"the fence takes InnoDB for Galera's log", test{fenceTests, "TestGaleraCheckChangesNoResultOfACorrectProgram"}, []edit{
		{fence + "internal/snapshot/snapshot.go", "return engines != 2, err", "return false, err"},
	}},
	{"a repeated fence ignores another holder's write", test{fenceTests, "TestMySQLLeaseMayRepeatItsFenceOnlyInOneTransaction"}, []edit{
		{fence + "internal/snapshot/admit.go", "p.old || overtaken {", "p.old || overtaken && false {"},
	}},
}
