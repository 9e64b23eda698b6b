package holdfast

import (
	"context"
	"errors"
	"slices"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/enclosing"
)

// checkEnclosingRuns returns an error if a call would wait for a "holdfast run" that waits for the
// caller. In any doubt, the call goes on.
func (m *Mutex) checkEnclosingRuns(ctx context.Context) error {
	for _, outer := range m.client.enclosing {
		if !m.waitsFor(outer) || outer.Absent.Load() {
			continue
		}
		if h, ok := m.client.findEnclosing(ctx, outer); ok && m.client.isAwaitedBy(ctx, h) {
			return &HeldError{
				Name: m.name, Kind: h.Kind, Owner: h.Owner, Until: h.Until, cause: ErrDeadlock,
				reason: "held by the holdfast run that started this program, and a program cannot share a run's lock; " +
					"lock the name in only one of the two",
			}
		}
	}
	return nil
}

// waitsFor reports whether a call for m would wait while the enclosing lock is held.
func (m *Mutex) waitsFor(outer *enclosing.Lock) bool {
	switch {
	case outer.Name != m.name:
		return false
	case m.kind == driver.Permit: // The store refuses a permit beside another kind.
		return false
	case m.kind == driver.Read:
		return !outer.Shared
	}
	return true
}

// findEnclosing returns the hold of an enclosing run, unless that is about to end.
func (c *Client) findEnclosing(ctx context.Context, outer *enclosing.Lock) (Holder, bool) {
	holds, err := c.inspect(ctx, outer.Name)
	i := slices.IndexFunc(holds, outer.Describes)
	if i < 0 {
		if err == nil || errors.Is(err, ErrRefused) {
			outer.Absent.Store(true)
		}
		return Holder{}, false
	}
	h := newHolder(holds[i])
	return h, !h.Revoked && !h.Resting && !h.Unsure
}

// isAwaitedBy reports whether a run keeps its lock until the process that calls has exited.
func (c *Client) isAwaitedBy(ctx context.Context, run Holder) bool {
	host, pid := c.hostAndPID()
	if c.agent.Serves() {
		pid = enclosing.Caller(ctx)
	}
	return run.Host == host && enclosing.Awaits(run.PID, pid)
}
