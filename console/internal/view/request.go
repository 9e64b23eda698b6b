package view

import (
	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/jobrequest"
)

// requestMarks has the states of a request that are not outcomes of a run.
var requestMarks = map[jobrequest.State]mark{
	jobrequest.Pending:   {Word: "waiting for a replica", Class: "busy"},
	jobrequest.Lost:      {Word: "outcome unknown", Class: "warn"},
	jobrequest.Unstarted: {Word: "not started", Class: "bad"},
	jobrequest.Untaken:   {Word: "not started", Class: "bad"},
}

func requestMark(s jobrequest.State) mark {
	if m, ok := requestMarks[s]; ok {
		return m
	}
	return markOf(holdfast.Outcome(s))
}
