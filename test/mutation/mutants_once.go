package main

var onceMutants = []mutant{
	{"a tick runs again after a later one", test{records, "TestOvertakenTickDoesNotRun"}, []edit{
		{"once_due.go", "case order < 0:", "case order != 0:"},
	}},
	{"a tick has one attempt too many", test{records, "TestStandBysMakeTheRemainingAttempts"}, []edit{
		{"once_due.go", "r.Retries+1 < o.attempts", "r.Retries < o.attempts"},
	}},
	{"a success is repeated", test{records, "TestStandBySkipsAfterASuccess"}, []edit{
		{"once_due.go", `r.Outcome == "" || r.Outcome == record.Succeeded`, `r.Outcome == ""`},
	}},
	{"a tick ahead of the store is recorded", test{records, "TestTickAheadOfTheStoreIsRefused"}, []edit{
		{"tick.go", "!now.IsZero() && lead > maxTickLead", "now.IsZero() && lead > maxTickLead"},
	}},
	{"an outcome is sent only once", test{records, "TestOutcomeIsRecordedBeforeTheRelease"}, []edit{
		{"run.go", "err != nil && ctx.Err() == nil {", "err != nil && ctx.Err() == nil && false {"},
	}},
	{"an outdated tick does not give way", test{records, "TestOutdatedTickGivesWayToTheCurrentOne"}, []edit{
		{"once_start.go", "waited >= giveWay", "waited < 0"},
	}},
	{"a live attempt counts as interrupted", test{records, "TestCallerWithoutTheLockStartsNoAttempt"}, []edit{
		{"once_start.go", "last.Token < l.Token() && ", ""},
	}},
}
