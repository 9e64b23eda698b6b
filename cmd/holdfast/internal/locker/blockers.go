package locker

import (
	"cmp"
	"context"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/nesting"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// ShortID returns the ID under which the store lists the client's holds and tickets.
func ShortID(client *holdfast.Client) string { return client.ID()[:8] }

// blockersOf describes the holders hs, of which there is at least one, to a run that did
// not get their lock.
func blockersOf(ctx context.Context, client *holdfast.Client, hs []holdfast.Holder, k nesting.Kind) output.Blockers {
	b := output.HeldBy(hs...)
	fits := k.Shared && b.Kind == output.KindRead
	if b.Kind == output.KindPermit {
		b.Wanted, b.Usage.Limit = k.Permits, cmp.Or(b.Usage.Limit, k.Limit)
		fits = b.Usage.InUse+k.Permits <= b.Usage.Limit
	}
	b.Behind = fits && b.Shared > 0 && waiterAhead(ctx, client, hs[0].Name)
	return b
}

// waiterAhead reports whether a client waits before this one. Readers do not count,
// because they hold nobody back who could join the holders.
func waiterAhead(ctx context.Context, client *holdfast.Client, name string) bool {
	ws, _ := client.Waiters(ctx, name) // After an error, the message only lacks this detail.
	for _, w := range ws {
		if w.Owner == ShortID(client) {
			break
		}
		if w.Kind != output.KindRead {
			return true
		}
	}
	return false
}

// currentBlockers looks up the hosts and pids that held lacks. The holders may have
// changed since it was returned.
func (l *Locker) currentBlockers(ctx context.Context, held *holdfast.HeldError) output.Blockers {
	ctx, cancel := context.WithTimeout(ctx, connect.CloseTimeout)
	defer cancel()
	client := l.Store.Client
	hs, err := client.HoldersOf(ctx, held.Name)
	if len(hs) > 0 {
		b := blockersOf(ctx, client, hs, l.Flags.Kind())
		b.Behind = b.Behind || held.WriterWaiting && b.Kind == output.KindRead
		return b
	}
	if err == nil {
		if ws, _ := client.Waiters(ctx, held.Name); len(ws) > 0 && ws[0].Owner == held.Owner {
			return output.ReservedFor(ws[0])
		}
	}
	last := lockjson.Client{Host: held.Host, PID: held.PID, Program: held.Program, Label: held.Label, Owner: held.Owner, Resting: held.Resting}
	return output.Blockers{Holder: &output.Holder{Client: last}, Kind: held.Kind, Behind: held.WriterWaiting}
}
