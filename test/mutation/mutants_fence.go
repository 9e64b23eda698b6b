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
	{"the fence ignores the option SeveralLocks", test{fence, "TestMySQLGuardForSeveralLocksIsRightInItsFirstTransaction"}, []edit{
		{fence + "internal/snapshot/owner.go", "o.probes.Store(true)", "o.probes.Store(false)"},
	}},
}
