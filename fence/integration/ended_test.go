package integration_test

import (
	"database/sql"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
)

func TestEveryGuardRefusesALeaseThatWasHandedOn(t *testing.T) {
	eachResource(t, func(t *testing.T, r resource) {
		ctx, locks := t.Context(), memoryLocks(t)
		first := must(locks.Mutex("a", nil).Lock(ctx))
		want(t, r.write(first, 1), nil)
		adopter := must(locks.Adopt(ctx, must(first.Detach(ctx)), nil))
		n := must(r.read(adopter))

		want(t, r.write(first, 100), holdfast.ErrNotHeld)
		_, err := r.view(first, nil)
		want(t, err, holdfast.ErrNotHeld)
		equal(t, "after the refused write", r.peek(), 1)
		want(t, r.write(adopter, n+1), nil)
		want(t, r.write(fence.Token("a", first.Token()), 3), nil)
	})
}

func TestCheckRefusesALeaseThatHasEnded(t *testing.T) {
	eachDatabase(t, func(t *testing.T, d database) {
		ctx, g := t.Context(), d.guard(t, nil)
		lease := must(memoryLocks(t).Mutex("a", nil).Lock(ctx))
		want(t, lease.Unlock(), nil)
		tx := must(d.Begin())
		want(t, g.Check(ctx, tx, lease), holdfast.ErrNotHeld)
		want(t, tx.Commit(), sql.ErrTxDone)
		want(t, g.RCheck(ctx, must(d.Begin()), lease), holdfast.ErrNotHeld)
		want(t, g.RDo(ctx, lease, doNothing), holdfast.ErrNotHeld)
		equal(t, "tokens", d.number(t, "SELECT COUNT(*) FROM holdfast_fence"), 0)
	})
}

func TestLeaseThatIsStaleAndHasEndedGetsBothErrors(t *testing.T) {
	for name, g := range map[string]fence.Guard{"memory": new(fence.Memory), "SQL": openSQLite(t, "wal").guard(t, nil)} {
		t.Run(name, func(t *testing.T) {
			lease := must(memoryLocks(t).Mutex("a", nil).Lock(t.Context()))
			want(t, g.RRun(t.Context(), lease, lease.Unlock), nil) // The read began in time.
			want(t, pass(g, token(lease.Token()+1)), nil)
			for _, err := range []error{pass(g, lease), g.RRun(t.Context(), lease, nil)} {
				want(t, err, fence.ErrStale)
				want(t, err, holdfast.ErrNotHeld)
			}
		})
	}
}
