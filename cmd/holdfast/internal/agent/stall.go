package agent

import "github.com/holdfast-go/holdfast/internal/task"

// A leader's progress timeout runs in its own process, where a reset needs no request. When it
// passes, the caller stops renewing, which alone frees the lock when its promise ends. A stall
// also ends the lease at once, so that observers see no leader and operators see the cause.

// stall ends a leader's lease but keeps its lock, because the leader may still work.
func (c *call) stall() *problem {
	switch {
	case c.spec.Kind != kindElection:
		return invalid("only the lease of an election has a progress timeout")
	case !task.IsClosed(c.decided):
		return errNotGranted
	}
	c.stalled.Trip()
	return nil
}
