package snapshot

import (
	"context"
	"database/sql"
	"sync"
	"sync/atomic"

	"github.com/holdfast-go/holdfast/fence/internal/sqltx"
	"github.com/holdfast-go/holdfast/fence/internal/table"
)

// An Owner begins transactions with a fence. That fence needs no probe itself, but a second one
// needs its counters. Few programs have a second one, so an Owner probes only once it has seen one.
type Owner struct{ nested atomic.Bool }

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
	if o.nested.Load() {
		return Ask(ctx, tx, t)
	}
	if t.Counters.Text != "" {
		unprobed.Store(tx, o)
	}
	return Probe{}, nil
}

// End forgets tx.
func (*Owner) End(tx *sql.Tx) { unprobed.Delete(tx) }
