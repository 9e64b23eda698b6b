// Package snapshot finds out whether a MySQL transaction may have a snapshot, without taking one.
//
// InnoDB takes a transaction's snapshot at its first plain read, and only such a read reveals
// an old snapshot. But if the fence's read were the first, the program would miss the commits
// for which it waits afterwards. So the fence reads only if the program may have read already.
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
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/fence/internal/sqltx"
	"github.com/holdfast-go/holdfast/fence/internal/table"
)

// A Probe is what one fence has found out about its transaction.
type Probe struct {
	// Possible reports whether the transaction may have a snapshot.
	Possible bool

	session  string // empty if the server cannot be asked
	counters counters
}

// counters has the rows of counters.sql. It is zero if the server lacks them.
type counters struct {
	savepoints int64 // Handler_savepoint
	readings   int64 // Com_show_status
	activity   int64 // the sum of the other counters
	galera     bool  // whether there is a row wsrep_local_state
}

const savepoint = "SAVEPOINT holdfast_fence"

// The numbers of the errors with which a server answers a savepoint.
var (
	notPreparable   = []int{1295}
	usedOtherEngine = []int{1178}                         // The transaction has used an engine without savepoints, such as Aria.
	refused         = []int{1064, 1148, 1227, 1235, 1290} // The statement is unknown, forbidden or not supported.
)

// hasNumber reports whether err has one of the numbers. The MySQL driver has no method for that.
func hasNumber(err error, numbers []int) bool {
	return slices.ContainsFunc(numbers, func(n int) bool { return strings.Contains(err.Error(), fmt.Sprint("Error ", n)) })
}

// withoutSavepoint returns the result of Ask if its first savepoint has failed with err.
func withoutSavepoint(err error) (Probe, error) {
	switch {
	case hasNumber(err, notPreparable):
		return Probe{}, nil // The driver prepares every statement. In doubt, the fence must not read.
	case hasNumber(err, usedOtherEngine):
		return Probe{Possible: true}, nil
	case hasNumber(err, refused):
		return Probe{}, fmt.Errorf("%w; this fence needs savepoints, but Do without the option SeveralLocks does not", err)
	}
	return Probe{}, err
}

// Ask probes tx. Call it before the fence uses its table.
func Ask(ctx context.Context, tx sqltx.Tx, t *table.Table) (p Probe, err error) {
	if _, err := tx.ExecContext(ctx, savepoint); err != nil {
		return withoutSavepoint(err)
	}
	if err := sqltx.Scan(ctx, tx, &p.session, t.Session.Text); err != nil {
		return p, err
	}
	last := sessions.take(p.session)
	now, err := read(ctx, tx, t)
	if err != nil {
		return p, err
	}
	if now.readings == 0 {
		return Probe{Possible: true}, nil // This server only imitates MySQL.
	}
	p.counters = now
	if owner := takeUnprobed(tx); owner != nil {
		owner.noteUnexpectedFence(ctx)
		return p, nil // Nothing tells the first fence from the program's statements.
	}
	follows := last.readings > 0 && now.readings == last.readings+1
	if !follows {
		last = counters{} // A pool may have reset the session, and with it the counters.
	}
	unused := now.savepoints == last.savepoints
	onlyFenced := follows && now.activity == last.activity+1 // The query for the session counts.
	if unused || onlyFenced {
		return p, nil
	}

	// The savepoints that were counted may be those of earlier transactions.
	p.Possible, err = p.usedInnoDB(ctx, tx, t)
	return p, err
}

// usedInnoDB reports whether InnoDB may have taken part in tx before the call.
func (p *Probe) usedInnoDB(ctx context.Context, tx sqltx.Tx, t *table.Table) (bool, error) {
	engines, err := p.countEngines(ctx, tx, t)
	if err != nil {
		return false, err
	}
	mayBeOnlyTheLog := p.counters.galera && engines == 1
	if !mayBeOnlyTheLog {
		return engines != 0, nil
	}
	if _, err := tx.ExecContext(ctx, t.Enlist.Text); err != nil {
		return false, err
	}
	engines, err = p.countEngines(ctx, tx, t)
	return engines != 2, err
}

// countEngines sets a savepoint, updates the counters, and returns how many engines take part in tx.
func (p *Probe) countEngines(ctx context.Context, tx sqltx.Tx, t *table.Table) (engines int64, err error) {
	before := p.counters.savepoints
	if _, err := tx.ExecContext(ctx, savepoint); err != nil {
		return 0, err
	}
	p.counters, err = read(ctx, tx, t)
	return p.counters.savepoints - before, err
}

// Remember informs the session's next fence. The argument is the number of SELECT statements
// that this fence has sent since Ask.
func (p Probe) Remember(selects int64) {
	if p.Possible || p.session == "" {
		return
	}
	p.counters.activity += selects
	sessions.put(p.session, p.counters)
}

func read(ctx context.Context, tx sqltx.Tx, t *table.Table) (c counters, err error) {
	rows, err := tx.QueryContext(ctx, t.Counters.Text)
	if err != nil {
		return c, err
	}
	defer rows.Close()
	for rows.Next() {
		var name string
		var value int64
		if err := rows.Scan(&name, &value); err != nil {
			return c, err
		}
		switch name {
		case "Handler_savepoint":
			c.savepoints = value
		case "Com_show_status":
			c.readings = value
		case "wsrep_local_state":
			c.galera = true
		default:
			c.activity += value
		}
	}
	return c, rows.Err()
}
