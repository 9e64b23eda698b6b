package postgresstore

import (
	"context"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

func TestPoolThatIsFilledRightAfterNewHasLentAConnection(t *testing.T) {
	t.Parallel()
	p := shared(t)
	for name, prepare := range map[string]func(*appPool){
		"no connection":   func(*appPool) {},
		"idle connection": func(pool *appPool) { pool.exhaust()() },
	} {
		for range 3 {
			pool := p.appPool(1)
			prepare(pool)
			d := borrowPool(pool.Pool)
			pool.exhaust()
			if d.borrower.home.latest.Load() == nil {
				t.Errorf("%s: the application has got ahead of the loan", name)
			}
			d.Close()
		}
	}
}

func TestPoolThatOpensItsMinimumIsNotFull(t *testing.T) {
	t.Parallel()
	p, link := linked(t)
	link.Stall()
	defer link.Heal()
	pool := p.appPool(1, func(c *pgxpool.Config) { c.MinConns = 1 })
	testutil.Eventually(t, "the login", func() bool { return pool.Stat().ConstructingConns() == 1 })
	d := borrowPool(pool.Pool)
	defer d.Close()
	if d.borrower.firstLoan == nil {
		t.Error("New has not waited for the loan to take its place")
	}
}

func TestLoanHasItsPlaceBeforeTheServerReplies(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(*appPool){
		"login": func(*appPool) {},
		"ping":  func(pool *appPool) { pool.exhaust()() },
	} {
		t.Run(name, func(t *testing.T) {
			p, link := linked(t)
			pool := p.appPool(1, alwaysPing)
			prepare(pool)
			link.Stall()
			defer link.Heal()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			placed := make(chan *pgxpool.Stat, 1)
			loan := &placeContext{Context: ctx, placed: func() { placed <- pool.Stat() }}
			go pool.AcquireFunc(loan, func(*pgxpool.Conn) error { return nil })
			if stat := testutil.Receive(t, "the place", placed); stat.AcquiredConns()+stat.ConstructingConns() != 1 {
				t.Error("the place was reported before the loan had it")
			}
		})
	}
}

func alwaysPing(c *pgxpool.Config) {
	c.ShouldPing = func(context.Context, pgxpool.ShouldPingParams) bool { return true }
}

func TestNewOutlastsAHookThatBlocks(t *testing.T) {
	t.Parallel()
	p, returned := shared(t), make(chan struct{})
	pool := p.appPool(1, func(c *pgxpool.Config) {
		c.MinConns = 1
		c.PrepareConn = func(context.Context, *pgx.Conn) (bool, error) { <-returned; return true, nil }
	})
	testutil.Eventually(t, "an idle connection", func() bool { return pool.Stat().IdleConns() == 1 })
	s := p.borrow(pool)
	close(returned)
	s.acquire("a")
}

func TestFirstRequestUsesTheConnectionOfTheLoan(t *testing.T) {
	t.Parallel()
	pool := shared(t).appPool(4)
	d := borrowPool(pool.Pool)
	defer d.Close()
	_, err := d.query(t.Context(), load("status"))
	check(t, err)
	if n := pool.attempts.Load(); n != 1 {
		t.Errorf("the pool has opened %d connections", n)
	}
}
