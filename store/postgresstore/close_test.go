package postgresstore

import (
	"context"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
)

func TestClosedClientKeepsNoConnectionOnASilentNetwork(t *testing.T) {
	t.Parallel()
	for name, configure := range map[string]func(*pgxpool.Config){"used": func(*pgxpool.Config) {}, "idle": alwaysPing} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p, link := linked(t)
			pool := p.appPool(2, configure)
			pool.exhaust()()
			conns := pool.AcquireAllIdle(t.Context())
			var cleanups []chan struct{}
			for _, c := range conns {
				cleanups = append(cleanups, c.Conn().PgConn().CleanupDone())
				c.Release()
			}
			link.Stall()
			defer link.Heal()
			check(t, p.borrow(pool).Close(t.Context()))
			open := 0
			for _, done := range cleanups {
				if !task.IsClosed(done) {
					open++
				}
			}
			if idle := int(pool.Stat().IdleConns()); open != idle {
				t.Errorf("%d connections are open, but only %d are back in the pool", open, idle)
			}
		})
	}
}

func TestClosedClientKeepsNoConnectionOfAFailedRequest(t *testing.T) {
	t.Parallel()
	p, link := linked(t)
	pool := p.appPool(1, func(c *pgxpool.Config) {
		c.ShouldPing = func(context.Context, pgxpool.ShouldPingParams) bool { return false }
	})
	d := borrowPool(pool.Pool)
	pool.awaitTarget()
	link.Stall()
	defer link.Heal()
	ctx, cancel := context.WithCancel(t.Context())
	failed := async(func() error { _, err := d.query(ctx, load("status")); return err })
	link.WaitRequest(t, "transaction_read_only")
	cancel()
	testutil.Receive(t, "the failure", failed)
	d.Close()
	if n := pool.Stat().AcquiredConns(); n != 0 {
		t.Errorf("%d connections are not back in the pool", n)
	}
}

func TestClosedClientKeepsNoConnectionOfASQLDB(t *testing.T) {
	t.Parallel()
	for _, opaque := range []bool{false, true} {
		p, link := linked(t)
		db := p.db(opaque)
		backendtest.CloseOnSilentNetwork(t, p.adopt(NewStore(db, p.options())).Store, db, link)
	}
}

func TestFirstLoanClosesOnlyTheDeadConnections(t *testing.T) {
	t.Parallel()
	p, link := linked(t)
	pool := p.appPool(2)
	dead, err := pool.Acquire(t.Context())
	check(t, err)
	link.Forget()
	defer link.HangUp()
	check(t, pool.Ping(t.Context()))
	dead.Release()

	d := borrowPool(pool.Pool)
	_, err = d.query(soon(t), load("status"))
	check(t, err)
	d.Close()
	testutil.Eventually(t, "BeforeClose", func() bool { return pool.closed.Load() == 1 })
	check(t, pool.Ping(t.Context()))
	if n := pool.attempts.Load(); n != 2 {
		t.Errorf("the pool has opened %d connections", n)
	}
}
