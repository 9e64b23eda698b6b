// Package snapshot keeps a fenced MySQL transaction from reading data that is too old.
//
// InnoDB takes a transaction's snapshot at its first plain read, and only such a read reveals
// an old snapshot. But if the fence's read were the first, the program would miss the commits
// for which it waits afterwards. So a fence must be sure that there is no snapshot yet, and
// otherwise it is late. admit.go decides what becomes of a late fence.
//
// No statement tells an ordinary user whether there is a snapshot. The session's counters rule
// one out in two cases:
//
//   - The transaction has not used InnoDB. A savepoint adds to Handler_savepoint only for the
//     engines that take part in the transaction.
//   - An earlier fence has ruled it out, and the session has neither run a SELECT nor changed
//     its transaction since then. The counters do not tell a locking SELECT from a plain one.
//
// Galera without a binary log emulates one, which counts as an engine in every transaction of a
// session that has ever written. A single engine may therefore be that log or InnoDB. To tell
// which, the fence makes InnoDB take part, and sees whether that adds a second engine.
//
// The process remembers the earlier fence, because a user variable would keep proxies from
// sharing the connection. The Python and Node clients follow the same steps.
package snapshot

import (
	"context"
	"fmt"

	"github.com/holdfast-go/holdfast/fence/internal/sqltx"
	"github.com/holdfast-go/holdfast/fence/internal/table"
)

// A Probe is what one fence has found out about its transaction.
type Probe struct {
	tx    sqltx.Tx
	table *table.Table

	id      string // the session's; empty if the server cannot be asked
	session        // for the session's next fence

	imitation  bool // The server is not InnoDB, and may take the snapshot at the transaction's start.
	unprepared bool // The driver prepares every statement, and the server cannot prepare a savepoint.
	old        bool // Admit has seen an old snapshot.
}

// counters has the rows of counters.sql. It is zero if the server lacks them.
type counters struct {
	savepoints   int64 // Handler_savepoint
	readings     int64 // Com_show_status
	transactions int64 // the statements that begin or end one
	selects      int64 // the sum of the other counters
	galera       bool  // whether there is a row wsrep_local_state
}

const savepoint = "SAVEPOINT holdfast_fence"

// The numbers of the errors with which a server answers a savepoint.
const (
	notPreparable   = 1295
	usedOtherEngine = 1178 // The transaction has used an engine without savepoints, such as Aria.
)

// isRefusal reports whether a statement is unknown, forbidden or not supported.
func isRefusal(err error) bool { return table.HasNumber(err, 1064, 1148, 1227, 1235, 1290) }

// Begin probes a transaction that has just begun. A further fence in it needs the counters.
func Begin(ctx context.Context, tx sqltx.Tx, t *table.Table) (*Probe, error) {
	p := &Probe{tx: tx, table: t}
	_, err := p.identify(ctx)
	if isRefusal(err) { // A single fence needs no counters, and a further one fails by itself.
		return &Probe{tx: tx, table: t}, nil
	}
	return p, err
}

// Ask probes a transaction that other code has begun. Call it before the fence uses its table.
func Ask(ctx context.Context, tx sqltx.Tx, t *table.Table) (*Probe, error) {
	p := &Probe{tx: tx, table: t}
	_, err := tx.ExecContext(ctx, savepoint)
	saved := err == nil
	p.unprepared = table.HasNumber(err, notPreparable)
	switch {
	case saved, p.unprepared, table.HasNumber(err, usedOtherEngine):
	case isRefusal(err):
		return nil, fmt.Errorf("%w; this fence needs savepoints, but Do does not", err)
	default:
		return nil, err
	}
	last, err := p.identify(ctx)
	if err != nil || p.imitation {
		return p, err
	}

	now := p.counters
	sameTransaction := last.counters.readings > 0 && now.transactions == last.counters.transactions
	if sameTransaction {
		p.origins = last.origins
	}
	follows := last.counters.readings > 0 && now.readings == last.counters.readings+1
	if !follows {
		last = session{} // A pool may have reset the session, and with it the counters.
	}
	noSelect := follows && now.selects == last.counters.selects+1 // The query for the session counts.
	switch {
	case sameTransaction && noSelect:
		p.late = last.late
	case !saved:
		p.late = true
	case now.savepoints != last.counters.savepoints: // They may be those of earlier transactions.
		p.late, err = p.usedInnoDB(ctx)
	}
	return p, err
}

// identify reads the session's ID and counters, and returns what its last fence has left.
func (p *Probe) identify(ctx context.Context) (last session, err error) {
	if err := sqltx.Scan(ctx, p.tx, &p.id, p.table.Session.Text); err != nil {
		return last, err
	}
	last = sessions.take(p.id)
	err = p.read(ctx)
	p.imitation = p.counters.readings == 0
	return last, err
}

// usedInnoDB reports whether InnoDB may have taken part in the transaction before the call.
func (p *Probe) usedInnoDB(ctx context.Context) (bool, error) {
	engines, err := p.countEngines(ctx)
	if err != nil {
		return false, err
	}
	mayBeOnlyTheLog := p.counters.galera && engines == 1
	if !mayBeOnlyTheLog {
		return engines != 0, nil
	}
	if _, err := p.tx.ExecContext(ctx, p.table.Enlist.Text); err != nil {
		return false, err
	}
	engines, err = p.countEngines(ctx)
	return engines != 2, err
}

// countEngines sets a savepoint, updates the counters, and returns how many engines take part in the transaction.
func (p *Probe) countEngines(ctx context.Context) (engines int64, err error) {
	before := p.counters.savepoints
	if _, err := p.tx.ExecContext(ctx, savepoint); err != nil {
		return 0, err
	}
	err = p.read(ctx)
	return p.counters.savepoints - before, err
}

// read updates the counters.
func (p *Probe) read(ctx context.Context) error {
	values, err := show[int64](ctx, p.tx, p.table.Counters)
	var c counters
	for name, value := range values {
		switch name {
		case "Handler_savepoint":
			c.savepoints = value
		case "Com_show_status":
			c.readings = value
		case "Com_begin", "Com_commit", "Com_rollback":
			c.transactions += value
		case "wsrep_local_state":
			c.galera = true
		default:
			c.selects += value
		}
	}
	p.counters = c
	return err
}

// show returns the variables that a SHOW statement lists.
func show[T any](ctx context.Context, tx sqltx.Tx, s table.Statement) (map[string]T, error) {
	rows, err := tx.QueryContext(ctx, s.Text)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	values := map[string]T{}
	for rows.Next() {
		var name string
		var value T
		if err := rows.Scan(&name, &value); err != nil {
			return nil, err
		}
		values[name] = value
	}
	return values, rows.Err()
}
