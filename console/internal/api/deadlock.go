package api

import "github.com/holdfast-go/holdfast"

type deadlock struct {
	Members []member `json:"members"`
}

type member struct {
	process         // its Since is the start of the wait
	Holds    string `json:"holds"`
	WaitsFor string `json:"waits_for"`
	Kind     string `json:"kind"`

	NestedPID int `json:"nested_pid,omitempty"`
}

func newDeadlocks(cycles []holdfast.Deadlock) []deadlock {
	all := make([]deadlock, len(cycles))
	for i, cycle := range cycles {
		for _, m := range cycle.Members {
			client := process{Host: m.Host, PID: m.PID, Program: m.Program, Label: m.Label, Owner: m.Owner, Since: utc(m.Since)}
			all[i].Members = append(all[i].Members, member{client, m.Holds, m.WaitsFor, m.Kind, m.NestedPID})
		}
	}
	return all
}

// indexDeadlocks maps the fingerprint of each hold in a cycle to that cycle.
func indexDeadlocks(cycles []holdfast.Deadlock) map[string][]member {
	index := make(map[string][]member)
	for i, d := range newDeadlocks(cycles) {
		for _, m := range cycles[i].Members {
			index[m.Fingerprint] = d.Members
		}
	}
	return index
}
