package main

var electionMutants = []mutant{
	{"a valid lease suffices to raise a version", test{records, "TestCandidateWhoseHoldIsErasedDoesNotLead"}, []edit{
		{"election.go", "patience()); !held {", "patience()); !held && h.Err() != nil {"},
	}},
	{"a hold is confirmed by its token", test{records, "TestCandidateWhoseHoldIsErasedDoesNotLead"}, []edit{
		{"internal/record/holds.go", "x.Owner == own.Owner", "x.Token == h.Token()"},
	}},
	{"a minority confirms a hold", test{records, "TestHoldOnAMinorityRaisesNoVersion"}, []edit{
		{"internal/record/holds.go", " && !x.Unsure", ""},
	}},
	{"a raised version replaces one that was not read", test{records, "TestCandidateWhoseHoldIsErasedDoesNotLead"}, []edit{
		{"election.go", "/2*2+2, stored.Version", "/2*2+2, stored.Version/2*2+2"},
	}},
	{"two leaders share a version", test{records, "TestLateEndOfARaisedTermHidesNoSuccessor"}, []edit{
		{"election.go", "stored.Version >= r.Version", "stored.Version > r.Version"},
	}},
	{"a leader forgets its raised version", test{records, "TestOldVersionArrivesAfterTheCampaign"}, []edit{
		{"election.go", "r, written = res.Stored, time.Now()", "written = time.Now()"},
	}},
	{"a leader ignores the result of its release", test{records, "TestEndOfALostTermHidesNoSuccessor"}, []edit{
		{"election.go", " || <-released != nil", ""},
	}},
}
