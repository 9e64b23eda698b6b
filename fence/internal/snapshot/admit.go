package snapshot

import (
	"context"
	"fmt"

	"github.com/holdfast-go/holdfast/fence/internal/sqltx"
	"github.com/holdfast-go/holdfast/fence/internal/token"
	"github.com/holdfast-go/holdfast/internal/adoption"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// Admit refuses a late fence, with two exceptions:
//
//   - The lease repeats its fence. Any snapshot is younger than the first one, so Pass need only
//     see that no other holder has written since. A rollback to a savepoint can allow that.
//   - The session's level keeps no snapshot. The transaction may have a level of its own, which
//     the server does not show, so the fence still looks for an old snapshot.
//
// Call it before the fence records the token.
func (p *Probe) Admit(ctx context.Context, lease token.Lease) error {
	if p.imitation {
		return p.look(ctx, lease)
	}
	_, repeats := p.origins[p.key(lease)]
	if !p.late || repeats {
		return nil
	}
	levels, err := show[string](ctx, p.tx, p.table.Isolation)
	if err != nil {
		return err
	}
	for _, level := range levels {
		if level == "REPEATABLE-READ" {
			return p.refusal()
		}
	}
	return p.look(ctx, lease)
}

func (p *Probe) refusal() error {
	if p.unprepared {
		return lockerr.Invalid("the fence cannot detect an old snapshot, because the driver prepares its savepoint; send plain queries, or set the session to READ COMMITTED")
	}
	return lockerr.Invalid("the fence follows another statement, so the transaction could read old data; begin the transaction with all its fences, or set the session to READ COMMITTED")
}

// look finds out whether the transaction cannot see another holder's write. It locks the row
// first, because the plain read takes a snapshot if the transaction has none.
func (p *Probe) look(ctx context.Context, lease token.Lease) error {
	lock, origin := p.table.Lock, p.table.Origin
	if _, err := p.tx.ExecContext(ctx, lock.Text, lock.Args(lease)...); err != nil {
		return err
	}
	if adoption.Pending(token.Origin(lease)) {
		lease = token.New(lease.Name(), -1) // No write has this token, so each one counts.
	}
	var current, visible string
	if err := sqltx.Scan(ctx, p.tx, &current, origin.Text+" FOR UPDATE", origin.Args(lease)...); err != nil {
		return err
	}
	err := sqltx.Scan(ctx, p.tx, &visible, origin.Text, origin.Args(lease)...)
	p.old = visible != current
	p.counters.selects += 2
	return err
}

// Pass refuses an old snapshot, and otherwise informs the session's next fence. Call it after the
// fence has read the row's origin with one SELECT.
func (p *Probe) Pass(lease token.Lease, origin int64) error {
	key := p.key(lease)
	first, repeats := p.origins[key]
	overtaken := p.late && repeats && origin != first
	if p.old || overtaken {
		return oldSnapshotError{lease.Name()}
	}
	if p.id == "" || p.imitation {
		return nil
	}
	if p.origins == nil {
		p.origins = map[fenceKey]int64{}
	}
	p.origins[key] = origin
	p.counters.selects++
	sessions.put(p.id, p.session)
	return nil
}

func (p *Probe) key(lease token.Lease) fenceKey {
	return fenceKey{p.table.Name(), lease.Name(), lease.Token()}
}

type oldSnapshotError struct{ name string }

func (e oldSnapshotError) Error() string {
	return fmt.Sprintf("fence: another holder of lock %q has written since this transaction's snapshot; begin the transaction under the lock, and check the token first", e.name)
}

// SQLState returns the code of a serialization failure, after which programs begin again.
func (oldSnapshotError) SQLState() string { return "40001" }
