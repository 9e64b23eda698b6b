package main

const cron = "cmd/holdfast/internal/cron/"

// These concern a job's state and the reports of its failures.
var cronMutants = []mutant{
	{"a daily job has the TTL of a mutex", test{cron, "TestDailyJobOutlastsOutage"}, []edit{
		{"cmd/holdfast/internal/crontab/options.go", "maxDefaultTTL = 5 * time.Minute", "maxDefaultTTL = 30 * time.Second"},
	}},
	{"a registered job is not caught up", test{cron, "TestRestartAcrossTheFirstTickCatchesUpOrReports"}, []edit{
		{cron + "catchup.go", "case registered && ", "case false && registered && "},
	}},
	{"the ticks of a pause are made up", test{cron, "TestPauseHoldsOnAllReplicasAndIsNeverMadeUp"}, []edit{
		{"internal/record/operate.go", "tick.Before(p[0].Until)", "false"},
	}},
	{"an unavailable state stops a job", test{cron, "TestJobRunsWithoutAccessToItsState"}, []edit{
		{cron + "state.go", "min(statePatience, f.gap()/3)", "time.Hour"},
	}},
	{"every replica reports a failure", test{cron, "TestOneReplicaReportsTheFinalFailureWithItsOutput"}, []edit{
		{cron + "alert/alert.go", "case err == nil && !first:", "case false && !first:"},
	}},
	{"a job that cannot start is not reported", test{cron, "TestJobThatNoReplicaCanStartIsReportedAndStillRuns"}, []edit{
		{cron + "follower.go", "f.reportUnstarted()", ""},
	}},
	{"a shortage of others holds a job back", test{cron + "connlimit/", "TestWaitForRoom"}, []edit{
		{cron + "connlimit/connlimit.go", "reserve = minFree", ""},
	}},
	{"a successor drops a waiting tick", test{cron, "TestSuccessorTakesOverAWaitingTick"}, []edit{
		{cron + "jobstore/jobstore.go", "state.Wait.IsFor(tick, attempts)", "state == nil"},
	}},
	{"a newcomer calls a waiting tick missed", test{cron, "TestSuccessorReportsAWaitingTickAsMissedOnlyAtTheNextOne"}, []edit{
		{cron + "catchup.go", "f.ctx, handoverTime)", "f.ctx, 0)"},
	}},
	{"a hung job is not reported", test{cron, "TestHookIsToldOnceOfEachTickBehindAHungRun"}, []edit{
		{cron + "waiting.go", "w.gap() > record.MaxLateness", "w.gap() < record.MaxLateness"},
	}},
	{"an outage has a report for each job", test{cron, "TestOutageHasOneReportForAllOverdueJobs"}, []edit{
		{cron + "alert/alert.go", "r.daemonCtx, gatherTime)", "r.daemonCtx, 0)"},
	}},
	{"a repaired job runs again", test{cron, "TestManualRunCountsForATickThatWasStillBeingTried"}, []edit{
		{cron + "manual.go", "!job.Overlap && ", "job.Overlap && "},
	}},
	{"every manual run uses up its tick", test{cron, "TestManualRunLeavesATickThatWasNotReported"}, []edit{
		{cron + "manual.go", "return unstarted || ", "return !unstarted || "},
	}},
	{"the job of a killed replica is removed", test{cron, "TestJobIsRemovedOnlyOnEvidence"}, []edit{
		{"internal/record/group.go", "!known || doubt", "!known || doubt && false"},
	}},
	{"a withdrawn schedule stays", test{cron, "TestWithdrawnDeploymentLeavesNothingOverdue"}, []edit{
		{"internal/record/registration.go", "return g != nil && s.Origin", "return g == nil && s.Origin"},
	}},
	{"an emptied crontab removes its jobs", test{cron, "TestJobIsRemovedOnlyOnEvidence"}, []edit{
		{"internal/record/group.go", "return r.Jobs > r.Each", "return r.Jobs > 0"},
	}},
	{"a manual run leaves a job overdue", test{cron, "TestManualRunEndsAnOverdueTick"}, []edit{
		{cron + "manual.go", "case r.Overdue && ", "case false && "},
	}},
	{"a manual run with any schedule ends an overdue tick", test{cron, "TestManualRunSaysThatAnOverdueTickStaysOpen"}, []edit{
		{cron + "manual.go", "case r.Overdue && ", "case r.Overdue || "},
	}},
	{"a manual run hides missed ticks", test{cron, "TestTicksBeforeAManualRunReachTheHookOnce"}, []edit{
		{cron + "alert/manualgap.go", "if known && ", "if !known && "},
	}},
	{"a manual run repeats a report", test{cron, "TestTicksBeforeAManualRunReachTheHookOnce"}, []edit{
		{cron + "alert/manualgap.go", "first = next", ""},
	}},
	{"a gap is claimed without its settled tick", test{cron + "alert/", "TestGapBeforeAManualRunIsReportedOnce"}, []edit{
		{cron + "alert/manualgap.go", "{gap.settled.Time, gap.settled.Previous}", "{gap.settled.Previous}"},
	}},
	{"the schedule of a lagging replica stays", test{cron, "TestJobIsJudgedByTheScheduleThatItsReplicasHave"}, []edit{
		{"internal/admin/status.go", "lagged := differs && ", "lagged := false && "},
	}},
	{"a long lag is not corrected", test{cron, "TestJobIsJudgedByTheScheduleThatItsReplicasHave"}, []edit{
		{cron + "roster/review.go", "if agreed && ", "if !agreed && "},
	}},
	{"a clock that was ahead moves the due tick", test{cron, "TestTickFromAClockThatWasAheadDoesNotMoveTheDueTick"}, []edit{
		{cron + "roster/review.go", "if last.Tick.After(r.config.Now()) {", "if false {"},
	}},
	{"one replica's rarer schedule hides a hung job", test{cron, "TestRarerScheduleOfOneReplicaHidesNoHungJob"}, []edit{
		{"internal/record/group.go", "!g.anyLive(now, hasOther)", "(true || g.anyLive(now, hasOther))"},
	}},
	{"a job that returns is overdue", test{cron, "TestRemovedJobReturnsWithoutBeingOverdue"}, []edit{
		{"internal/record/registration.go", "s.Returned = s.Due", ""},
	}},
	{"a job that returns owes no catch-up", test{cron, "TestReturnedJobIsOverdueIfItCannotCatchUp"}, []edit{
		{"internal/record/registration.go", "if !r.CatchUp.IsZero() {", "if false {"},
	}},
	{"an outage has a report for each missed tick", test{cron, "TestOutageHasOneReportOfMissedTicksForEachJob"}, []edit{
		{cron + "jobstore/jobstore.go", "s.noted[name] = true", ""},
	}},
	{"an overlapping run keeps the lock", test{cron, "TestOverlapStartsEachTickOnceAndOnTime"}, []edit{
		{"internal/admin/job.go", "_ = r.Unlock() // a failed", "// a failed"},
	}},
	{"the claim of a tick counts as a success", test{"internal/record/", "TestOverlappingRunHasOnlyItsReportedOutcome"}, []edit{
		{"internal/record/run.go", " && r.Text != OverlapText", ""},
	}},
}
