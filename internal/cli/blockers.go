package cli

import (
	"context"
	"errors"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/cli/output"
)

// shortID returns the ID under which the store lists the client's holds and tickets.
func shortID(client *holdfast.Client) string { return client.ID()[:8] }

// blockersOf describes the holders hs, of which there is at least one, to a run that did
// not get their lock.
func blockersOf(ctx context.Context, client *holdfast.Client, hs []holdfast.Holder, shared bool) output.Blockers {
	b := output.HeldBy(hs...)
	b.WriterWaiting = shared && b.Readers > 0 && writerAhead(ctx, client, hs[0].Name)
	return b
}

// writerAhead reports whether a client that is not a reader waits before this one.
func writerAhead(ctx context.Context, client *holdfast.Client, name string) bool {
	ws, _ := client.Waiters(ctx, name) // After an error, the message only lacks this detail.
	for _, w := range ws {
		if w.Owner == shortID(client) {
			break
		}
		if w.Kind != output.KindRead {
			return true
		}
	}
	return false
}

// currentBlockers looks up the hosts and pids that err lacks. The holders may have
// changed since err was returned.
func (r *runner) currentBlockers(ctx context.Context, err error) output.Blockers {
	ctx, cancel := context.WithTimeout(ctx, closeTimeout)
	defer cancel()
	client := r.store.client
	held, ok := errors.AsType[*holdfast.HeldError](err)
	if !ok {
		held = new(holdfast.HeldError)
	}
	hs, err := client.HoldersOf(ctx, r.name)
	if len(hs) > 0 {
		b := blockersOf(ctx, client, hs, r.flags.shared)
		b.WriterWaiting = b.WriterWaiting || held.WriterWaiting && b.Readers > 0
		return b
	}
	if err == nil {
		if ws, _ := client.Waiters(ctx, r.name); len(ws) > 0 && ws[0].Owner == held.Owner {
			return output.ReservedFor(ws[0])
		}
	}
	return output.Blockers{Holder: &output.Holder{Owner: held.Owner, Resting: held.Resting}, Kind: held.Kind, WriterWaiting: held.WriterWaiting}
}
