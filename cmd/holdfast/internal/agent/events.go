package agent

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
)

// callKey is the key of the call in the context of its events.
type callKey struct{}

var errSilent = fmt.Errorf("%w: its holder has stopped renewing it", holdfast.ErrLost)

// Monitor returns a monitor for the agent's client. It warns the operator of each loss, and a
// waiting caller of its deadlock. It passes the events on as the callers have seen them: the
// release for a silent caller is a loss too.
func (a *Agent) Monitor(next holdfast.Monitor) holdfast.Monitor { return monitor{a, next} }

type monitor struct {
	agent *Agent
	next  holdfast.Monitor // may be nil
}

func (m monitor) Observe(ctx context.Context, e holdfast.Event) {
	c, ok := ctx.Value(callKey{}).(*call)
	if ok && e.Kind == holdfast.Deadlocked {
		c.warnWhileWaiting(deadlockWarning(*e.Deadlock))
	}
	if ok && e.Ends {
		if e.Kind == holdfast.Released && c.silent.Load() {
			e.Kind, e.Err = holdfast.Lost, errSilent
		}
		exiting := errors.Is(e.Err, holdfast.ErrClosed) // The caller's lease still lasts until its deadline.
		if e.Kind == holdfast.Lost && !exiting {
			m.agent.config.Warn(fmt.Sprintf("the lease%s on %s has ended: %v", c.origin.describe(), quoteName(e.Name), e.Err))
		}
	}
	if m.next == nil {
		return
	}
	// A caller whose attempt ahead has failed asks again, so that attempt must not count as a failed call.
	if ok && c.spec.Ahead {
		switch e.Kind {
		case holdfast.Requested, holdfast.Waited:
			return
		case holdfast.Acquired:
			m.next.Observe(ctx, holdfast.Event{Kind: holdfast.Requested, Name: e.Name, LockKind: e.LockKind})
		}
	}
	m.next.Observe(ctx, e)
}

// quoteName shortens a name that seems to contain a secret.
func quoteName(name string) string {
	if argtext.HasPassword(name) || argtext.HasHandle(name) {
		return argtext.Quote(name)
	}
	return fmt.Sprintf("%q", name)
}
