package snapshot

import (
	"testing"

	"github.com/holdfast-go/holdfast"
)

func TestClientWaitsThroughItsNestedRun(t *testing.T) {
	s := Snapshot{
		Locks:     []*Lock{{Name: "b", Queue: []holdfast.Waiter{{Owner: "other", Host: "far", PID: 2}, {Owner: "inner", Host: "near", PID: 2}}}},
		Deadlocks: []holdfast.Deadlock{{Members: []holdfast.DeadlockMember{{Owner: "outer", Host: "near", PID: 1, NestedPID: 2, WaitsFor: "b"}}}},
	}
	if c := s.Client("outer"); len(c.Waits) != 1 || c.Waits[0].Owner != "inner" {
		t.Errorf("the outer run has the waits %+v, want that of the inner one", c.Waits)
	}
}
