package main

const drill = "cmd/holdfast/internal/cli/drillcmd/"

// These concern what a drill counts as a finding.
var drillMutants = []mutant{
	{"a drill accepts a repeated token", test{drill, "TestRepeatedTokenIsAFinding"}, []edit{
		{drill + "ledger.go", "lease.Token() <= floor", "lease.Token() < floor"},
	}},
	{"a drill calls a hold stranded at first sight", test{drill, "TestGrantThatIsOnItsWayIsNotStranded"}, []edit{
		{drill + "ledger.go", "case a.suspect != fingerprint:", "case false:"},
	}},
	{"a drill overlooks the requests that hang at its end", test{drill, "TestStoreOnWhichOnlyNewClientsHangHasNotRecovered"}, []edit{
		{drill + "ledger.go", "l.openAtStop && failed", "false && failed"},
	}},
	{"a drill's stall explains a long outage", test{drill, "TestStallDoesNotExplainTheLeasesThatALongOutageEnded"}, []edit{
		{drill + "health.go", "stalled && !longOutage", "stalled && (true || !longOutage)"},
	}},
}
