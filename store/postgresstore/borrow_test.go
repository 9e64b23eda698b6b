package postgresstore

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

// An appPool is an application's pool whose hooks also count the connections of its copies.
type appPool struct {
	*pgxpool.Pool
	tb                       testing.TB
	attempts, opened, closed atomic.Int32
}

// appPool returns a pool of the given size, or of pgx's default size for 0.
func (p place) appPool(size int32, configure ...func(*pgxpool.Config)) *appPool {
	config, err := pgxpool.ParseConfig(p.base)
	check(p, err)
	if size > 0 {
		config.MaxConns = size
	}
	a := &appPool{tb: p.TB}
	config.BeforeConnect = func(context.Context, *pgx.ConnConfig) error { a.attempts.Add(1); return nil }
	config.AfterConnect = func(context.Context, *pgx.Conn) error { a.opened.Add(1); return nil }
	config.BeforeClose = func(*pgx.Conn) { a.closed.Add(1) }
	for _, f := range configure {
		f(config)
	}
	a.Pool, err = pgxpool.NewWithConfig(context.Background(), config)
	check(p, err)
	p.Cleanup(a.Close)
	return a
}

// exhaust takes all connections until release is called.
func (a *appPool) exhaust() (release func()) {
	var conns []*pgxpool.Conn
	for range a.Stat().MaxConns() {
		c, err := a.Acquire(a.tb.Context())
		check(a.tb, err)
		conns = append(conns, c)
		a.tb.Cleanup(c.Release)
		check(a.tb, c.Ping(a.tb.Context())) // A pooler assigns a session here.
	}
	return func() {
		for _, c := range conns {
			c.Release()
		}
	}
}

// spare returns the number of connections that are open outside the pool.
func (a *appPool) spare() int32 { return a.opened.Load() - a.closed.Load() - a.Stat().TotalConns() }

func (p place) borrow(a *appPool) store { return p.adopt(NewStore(a.Pool, p.options())) }

// soon returns a context that ends if a request hangs. The request opens a spare pool early.
func soon(tb testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(tb.Context(), testutil.Timeout)
	tb.Cleanup(cancel)
	return lockerr.WithDue(ctx, time.Now())
}

func (s store) trySoon(name string) error {
	_, err := s.Try(soon(s.tb), request(name))
	return err
}

// withSchema returns a place with a database of its own, and the hook without which its connections
// do not find the schema.
func withSchema(tb testing.TB) (place, func(*pgxpool.Config)) {
	url := pgtest.Shared(tb).DatabaseURL(tb)
	p := place{TB: tb, admin: url, base: url}
	p.exec("CREATE SCHEMA tenant")
	return p, func(config *pgxpool.Config) {
		config.AfterConnect = func(ctx context.Context, c *pgx.Conn) error {
			_, err := c.Exec(ctx, "SET search_path = tenant")
			return err
		}
	}
}

func (p place) wantLocksIn(schema string) {
	p.Helper()
	if got := p.exec("SELECT string_agg(schemaname, ' ') FROM pg_tables WHERE tablename = 'holdfast_locks'"); got != schema {
		p.Errorf("the lock table is in the schemas %q, want %q", got, schema)
	}
}

func TestBatchLocksWhileItsTransactionsFillThePool(t *testing.T) {
	t.Parallel()
	p, hook := withSchema(t)
	pool := p.appPool(0, hook)
	locks, err := New(pool.Pool, &Options{Client: holdfast.Options{Timeout: testutil.Timeout}})
	check(t, err)
	defer locks.Close(t.Context())
	release := pool.exhaust()

	ctx, errs := soon(t), make([]error, 20)
	var renewed, done sync.WaitGroup
	renewed.Add(len(errs))
	for i := range errs {
		done.Go(func() {
			ready := sync.OnceFunc(renewed.Done)
			defer ready()
			errs[i] = locks.Do(ctx, fmt.Sprint("order:", i), func(ctx context.Context, lease *holdfast.Lease) error {
				err := lease.Extend(ctx, time.Hour)
				ready()
				return errors.Join(err, pgx.BeginFunc(ctx, pool, func(pgx.Tx) error { return nil }))
			})
		})
	}
	renewed.Wait()
	release()
	done.Wait()
	check(t, errors.Join(errs...))
	p.wantLocksIn("tenant")
}

type acquireTracer struct {
	pgx.QueryTracer
	pools sync.Map
}

func (a *acquireTracer) TraceAcquireStart(ctx context.Context, pool *pgxpool.Pool, _ pgxpool.TraceAcquireStartData) context.Context {
	a.pools.Store(pool, true)
	return ctx
}

func (*acquireTracer) TraceAcquireEnd(context.Context, *pgxpool.Pool, pgxpool.TraceAcquireEndData) {}

func TestSparePoolHasTheHooksButNoMinimum(t *testing.T) {
	t.Parallel()
	type tenant struct{}
	var prepared, released atomic.Int32
	p, tracer := shared(t), new(acquireTracer)
	pool := p.appPool(3, func(c *pgxpool.Config) {
		c.MinConns, c.MinIdleConns, c.ConnConfig.Tracer = 3, 3, tracer
		c.AfterRelease = func(*pgx.Conn) bool { released.Add(1); return true }
		c.PrepareConn = func(ctx context.Context, _ *pgx.Conn) (bool, error) {
			if ctx.Value(tenant{}) != nil {
				prepared.Add(1)
			}
			return true, nil
		}
	})
	testutil.Eventually(t, "the minimum", func() bool { return pool.Stat().IdleConns() == 3 })
	pool.introduce().exhaust()
	released.Store(0)
	d := borrowPool(pool.Pool)
	defer d.Close()
	_, err := d.query(context.WithValue(soon(t), tenant{}, true), load("status"))
	check(t, err)
	testutil.Eventually(t, "AfterRelease", func() bool { return released.Load() == 1 })
	if _, traced := tracer.pools.Load(d.borrower.spare.pool); !traced || prepared.Load() != 1 || pool.attempts.Load() != 4 {
		t.Errorf("traced: %v; PrepareConn saw the context %d times, want 1; %d connections, want 4", traced, prepared.Load(), pool.attempts.Load())
	}
	d.Close()
	testutil.Eventually(t, "BeforeClose", func() bool { return pool.closed.Load() == 1 })
}

func TestClientsShareOneSparePoolUntilTheLastCloses(t *testing.T) {
	t.Parallel()
	p := shared(t)
	pool := p.appPool(1)
	first := p.borrow(pool)
	h := first.acquire("first")
	pool.exhaust()
	var wg sync.WaitGroup
	var errs [11]error
	wg.Go(func() { errs[10] = first.trySoon("second") })
	var others []store
	for i := range 10 {
		s := p.borrow(pool)
		others = append(others, s)
		wg.Go(func() { errs[i] = s.trySoon(fmt.Sprint(i)) })
	}
	wg.Wait()
	check(t, errors.Join(errs[:]...))
	if n := pool.attempts.Load() - 1; n > spareSize {
		t.Errorf("the clients have opened %d connections", n)
	}
	spare := spareOf(pool)
	for _, s := range others {
		check(t, s.Close(t.Context())) // That closes a connection if it interrupts a cleanup.
	}
	check(t, first.renew(h))
	first.release(h)
	if spareOf(pool) != spare {
		t.Error("the spare pool was closed before its last client")
	}
	check(t, first.Close(t.Context()))
	if spareOf(pool) != nil {
		t.Error("the spare pool has outlasted its clients")
	}
	testutil.Eventually(t, "the end of the spare connections", func() bool { return pool.spare() == 0 })
}

func spareOf(a *appPool) *sparePool {
	spares.Lock()
	defer spares.Unlock()
	return spares.of[a.Pool]
}

func TestRequestsOutlastARefusedSpareConnection(t *testing.T) {
	t.Parallel()
	p := shared(t)
	pool := p.appPool(1)
	first := p.borrow(pool)
	first.release(first.acquire("first")) // A holder's watch tries to connect in any case.
	pgtest.Shared(t).Exec(t, "ALTER ROLE "+p.role+" CONNECTION LIMIT 1")
	release, start := pool.exhaust(), time.Now()
	var results []<-chan error
	for i := range 10 {
		s := p.borrow(pool)
		results = append(results, async(func() error { return s.trySoon(fmt.Sprint(i)) }))
	}
	testutil.Eventually(t, "two attempts", func() bool { return pool.attempts.Load() > spareSize })

	ctx, cancel := context.WithTimeout(t.Context(), 3*minWait)
	defer cancel()
	d := borrowPool(pool.Pool)
	defer d.Close()
	_, err := d.query(ctx, load("status"))
	wantError(t, err, driver.ErrUnavailable, "all connections of the pool (1) are in use")

	release()
	for _, result := range results {
		check(t, testutil.Receive(t, "a grant", result))
	}
	if n, most := pool.attempts.Load()-1, spareSize*(1+int32(time.Since(start)/minSparePause)); n > most {
		t.Errorf("the clients have tried to connect %d times, want at most %d", n, most)
	}
}

func TestSparePoolEndsWithTheApplicationsPool(t *testing.T) {
	t.Parallel()
	p := shared(t)
	pool := p.appPool(1)
	s, release := p.borrow(pool), pool.exhaust()
	check(t, s.trySoon("a"))
	release()
	pool.Close()
	wantError(t, s.trySoon("b"), driver.ErrUnavailable, "closed pool")
	pool.awaitEarlyEndOfSpare()
}

func TestSparePoolGivesWayWhenTheApplicationNeedsAConnection(t *testing.T) {
	t.Parallel()
	p := shared(t)
	pool := p.appPool(2)
	s, release := p.borrow(pool), pool.exhaust()
	check(t, s.trySoon("a"))
	release()
	c, err := pool.Acquire(t.Context())
	check(t, err)
	c.Conn().Close(t.Context())
	c.Release()
	pool.awaitEarlyEndOfSpare()
}

// awaitEarlyEndOfSpare keeps the spare pool from ending only because it is idle.
func (a *appPool) awaitEarlyEndOfSpare() {
	testutil.Eventually(a.tb, "the end of the spare pool", func() bool {
		spares.Lock()
		defer spares.Unlock()
		spare := spares.of[a.Pool]
		if spare != nil {
			spare.needed = time.Now()
		}
		return spare == nil && a.spare() == 0
	})
}

func TestSparePoolEndsWhenIdleAndReturns(t *testing.T) {
	t.Parallel()
	p := shared(t)
	pool := p.appPool(1).introduce()
	pool.exhaust()
	d := borrowPool(pool.Pool)
	defer d.Close()
	_, err := d.query(soon(t), load("status"))
	check(t, err)
	spare := spareOf(pool)
	spares.Lock()
	spare.needed = spare.needed.Add(-spareLinger)
	spares.Unlock()
	testutil.Receive(t, "the end of the spare pool", spare.closed)
	if n := pool.spare(); n != 0 {
		t.Errorf("%d spare connections are left", n)
	}
	_, err = d.query(soon(t), load("status"))
	check(t, err)
}

func TestOwnStatementsOpenNoSparePool(t *testing.T) {
	t.Parallel()
	pool := shared(t).appPool(1)
	d := borrowPool(pool.Pool)
	defer d.Close()
	own, err := d.acquire(t.Context())
	check(t, err)
	defer own.Release()
	ctx, cancel := context.WithTimeout(t.Context(), 4*minWait)
	defer cancel()
	_, err = d.query(ctx, load("status"))
	wantError(t, err, driver.ErrUnavailable, "")
	if n := pool.attempts.Load(); n != 1 {
		t.Errorf("the pool has %d connections", n)
	}
}

func TestRequestOpensASparePoolAfterHalfOfItsTime(t *testing.T) {
	const never = time.Hour
	for _, tt := range []struct{ request, caller, want time.Duration }{
		{3 * time.Second, never, 1500 * time.Millisecond},
		{20 * time.Second, never, 1500 * time.Millisecond},
		{time.Second, never, 500 * time.Millisecond},
		{3 * time.Second, time.Second, 500 * time.Millisecond},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(lockerr.WithDue(t.Context(), time.Now().Add(tt.caller)), tt.request)
			defer cancel()
			var b borrower
			w := b.begin(ctx)
			defer b.end(w)
			if got := time.Until(w.openAt); got != tt.want {
				t.Errorf("%+v: it opens one after %v", tt, got)
			}
			if got := time.Until(w.due); got != maxWait {
				t.Errorf("%+v: it uses an open one after %v", tt, got)
			}
		})
	}
}

func TestClientForEachCallReopensTheSparePoolEarly(t *testing.T) {
	t.Parallel()
	p := shared(t)
	pool := p.appPool(1)
	pool.exhaust()
	h := joinHome(pool.Pool)
	defer h.leave()
	joinSpare(pool.Pool, h, nil, true).leave()
	next := joinSpare(pool.Pool, h, nil, false)
	if next == nil {
		t.Fatal("the next client has to wait again")
	}
	next.leave()
}

func TestStatementsOfOneRequestShareItsWaitForASparePool(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		var b borrower
		b.end(b.begin(ctx))
		time.Sleep(time.Second)
		second := b.begin(ctx)
		defer b.end(second)
		if got := time.Until(second.openAt); got != 500*time.Millisecond {
			t.Errorf("the second statement opens a spare pool after %v", got)
		}
	})
}
