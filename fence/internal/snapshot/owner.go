package snapshot

import (
	"context"
	"database/sql"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/holdfast-go/holdfast/fence/internal/sqltx"
	"github.com/holdfast-go/holdfast/fence/internal/table"
)

// An Owner begins transactions with a fence. That fence needs no probe itself, but a second one
// needs its counters. Few programs have a second one, so an Owner probes only once it expects one.
type Owner struct{ probes atomic.Bool }

// ExpectSecondFence makes o probe each transaction that it begins from now on.
func (o *Owner) ExpectSecondFence() { o.probes.Store(true) }

const unprobedWarning = "holdfast: a second fence inside Do could not look for an old snapshot, so a read before it can lose an update; " +
	"set SeveralLocks in the fence.SQLOptions of the guard whose Do you call"

// noteUnexpectedFence is like ExpectSecondFence, and warns the first time.
func (o *Owner) noteUnexpectedFence(ctx context.Context) {
	warned := o.probes.Swap(true)
	if !warned {
		slog.WarnContext(ctx, unprobedWarning)
	}
}

// unprobed maps each open *sql.Tx whose only fence has sent no probe to its *Owner.
var unprobed sync.Map

// takeUnprobed removes tx from unprobed. It returns its Owner, or nil if it was not there.
func takeUnprobed(tx sqltx.Tx) *Owner {
	key, _ := tx.(*sql.Tx) // An Owner begins no other type.
	owner, _ := unprobed.LoadAndDelete(key)
	o, _ := owner.(*Owner)
	return o
}

// Begin is like Ask for a new transaction. Call End when that has ended.
func (o *Owner) Begin(ctx context.Context, tx *sql.Tx, t *table.Table) (Probe, error) {
	if t.Counters.Text == "" { // The server refuses an old snapshot itself.
		return Probe{}, nil
	}
	if o.probes.Load() {
		return Ask(ctx, tx, t)
	}
	unprobed.Store(tx, o)
	return Probe{}, nil
}

// End forgets tx.
func (*Owner) End(tx *sql.Tx) { unprobed.Delete(tx) }
