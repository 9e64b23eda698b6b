package main

const cron = "cmd/holdfast/internal/cron/"

// These concern a job's state and the reports of its failures.
var cronMutants = []mutant{
	{"a daily job has the TTL of a mutex", test{cron, "TestDailyJobOutlastsOutage"}, []edit{
		{"cmd/holdfast/internal/crontab/options.go", "maxDefaultTTL = 5 * time.Minute", "maxDefaultTTL = 30 * time.Second"},
	}},
	{"a registered job is not caught up", test{cron, "TestRestartAcrossTheFirstTickCatchesUpOrReports"}, []edit{
		{cron + "catchup.go", "case registered && ", "case false && "},
	}},
	{"the ticks of a pause are made up", test{cron, "TestPauseHoldsOnAllReplicasAndIsNeverMadeUp"}, []edit{
		{"job_state.go", "tick.Before(s.Pauses[0].Until)", "false"},
	}},
	{"an unavailable state stops a job", test{cron, "TestJobRunsWithoutAccessToItsState"}, []edit{
		{cron + "state.go", "min(statePatience, f.gap()/3)", "time.Hour"},
	}},
	{"every replica reports a failure", test{cron, "TestOneReplicaReportsTheFinalFailureWithItsOutput"}, []edit{
		{cron + "failure.go", "claimed || err != nil", "claimed || err == nil"},
	}},
	{"a job that cannot start is not reported", test{cron, "TestJobThatNoReplicaCanStartIsReportedAndStillRuns"}, []edit{
		{cron + "follower.go", "f.reportUnstarted()", ""},
	}},
	{"an overlapping run keeps the lock", test{cron, "TestOverlapStartsEachTickOnceAndOnTime"}, []edit{
		{"run.go", "_ = r.Unlock() // a failed", "// a failed"},
	}},
	{"the claim of a tick counts as a success", test{"internal/record/", "TestOverlappingRunHasOnlyItsReportedOutcome"}, []edit{
		{"internal/record/run.go", " && r.Text != OverlapText", ""},
	}},
}
