package api

import "github.com/holdfast-go/holdfast"

type deadlock struct {
	Members []member `json:"members"`
}

type member struct {
	process            // its Since is the start of the wait
	Holds       string `json:"holds"`
	WaitsFor    string `json:"waits_for"`
	Kind        string `json:"kind"`
	fingerprint string
}

func newDeadlocks(cycles []holdfast.Deadlock) []deadlock {
	all := make([]deadlock, len(cycles))
	for i, cycle := range cycles {
		for _, m := range cycle.Members {
			client := process{Host: m.Host, PID: m.PID, Program: m.Program, Label: m.Label, Owner: m.Owner, Since: utc(m.Since)}
			all[i].Members = append(all[i].Members, member{client, m.Holds, m.WaitsFor, m.Kind, m.Fingerprint})
		}
	}
	return all
}

// annotate adds its cycle to each hold that is part of one.
func annotate(entries []entry, cycles []deadlock) {
	cycleOf := make(map[string][]member)
	for _, cycle := range cycles {
		for _, m := range cycle.Members {
			cycleOf[m.fingerprint] = cycle.Members
		}
	}
	for i := range entries {
		entries[i].Deadlock = cycleOf[entries[i].Fingerprint]
	}
}
