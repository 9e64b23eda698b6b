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
		{"run.go", "{l.Context(), late}", "{late}"},
	}},
	{"an outdated tick does not give way", test{records, "TestOutdatedTickGivesWayToTheCurrentOne"}, []edit{
		{"once_wait.go", "waited >= giveWay", "waited < 0"},
	}},
	{"a live attempt counts as interrupted", test{records, "TestCallerWithoutTheLockStartsNoAttempt"}, []edit{
		{"once_start.go", `last.Outcome == "" && ended`, `last.Outcome == ""`},
	}},
	{"a starting run is skipped", test{records, "TestOthersWaitForStartingRun"}, []edit{
		{"once_due.go", "&& r.Starting:", "&& false:"},
	}},
	{"an early Unlock precedes the outcome", test{records, "TestEarlyUnlockKeepsTheLockUntilTheOutcome"}, []edit{
		{"run.go", "Reenter(driver.Mutex); err == nil {", "Reenter(driver.Mutex); err == nil && h.Unlock() != nil {"},
	}},
	{"a report ends with its lease", test{records, "TestSuccessDuringOutageIsNotRepeated"}, []edit{
		{"run.go", "2*l.handle.Config().TTL", "0"},
	}},
	{"a stand-by overtakes a late report", test{records, "TestSuccessDuringOutageIsNotRepeated"}, []edit{
		{"once_wait.go", "|| !mayHaveExpired", "|| mayHaveExpired"},
	}},
	{"an outcome is lost after the beginning", test{records, "TestOutcomeSurvivesFaultsOfTheBeginning"}, []edit{
		{"internal/record/store.go", "stored.Version <= own.Version", "true"},
	}},
	{"a first start catches up", test{"cmd/holdfast/internal/cron/", "TestFirstStartRunsOnlyLaterTicks"}, []edit{
		{"cmd/holdfast/internal/cron/catchup.go", `last.Schedule != "" && `, ""},
	}},
	{"cron sleeps through a suspend", test{"cmd/holdfast/internal/cron/", "TestSuspendRunsLatestTickAndReportsTheRest"}, []edit{
		{"cmd/holdfast/internal/cron/daemon.go", "clockInterval = time.Second", "clockInterval = time.Hour"},
	}},
}
