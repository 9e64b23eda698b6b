//go:build soak

package postgresstore

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

// Each of 200 calls runs a transaction of a second. The last ones wait for a connection for longer
// than the TTL.
//
// The test is not parallel. With a client for each call, two spare connections carry 200 watches a
// second, so a statement must take less than 10 ms, also under the race detector.
func TestLongBatchOnTheApplicationsPoolLosesNoLock(t *testing.T) {
	var wg sync.WaitGroup // The cases mostly sleep, so the limit of parallel tests is not for them.
	defer wg.Wait()
	for name, tt := range map[string]struct{ hook, clientPerCall bool }{
		"default": {}, "schema from a hook": {hook: true}, "a client for each call": {hook: true, clientPerCall: true},
	} {
		wg.Go(func() {
			t.Run(name, func(t *testing.T) {
				p, hook := withSchema(t)
				schema := "tenant"
				if !tt.hook {
					schema, hook = "public", func(*pgxpool.Config) {}
				}
				pool := p.appPool(4, hook) // pgx's default on up to four cores
				locks, err := New(pool.Pool, nil)
				check(t, err)
				defer locks.Close(t.Context())
				transaction := func(ctx context.Context, _ *holdfast.Lease) error {
					return pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
						_, err := tx.Exec(ctx, "SELECT pg_sleep(1)")
						return err
					})
				}
				errs := make([]error, 200)
				var calls sync.WaitGroup
				for i := range errs {
					if tt.clientPerCall { // Most of the clients then start on an exhausted pool.
						time.Sleep(50 * time.Millisecond)
					}
					calls.Go(func() {
						locks := locks
						if tt.clientPerCall {
							if locks, errs[i] = New(pool.Pool, nil); errs[i] != nil {
								return
							}
							defer locks.Close(t.Context())
						}
						errs[i] = locks.Do(t.Context(), fmt.Sprint("order:", i), transaction)
					})
				}
				calls.Wait()
				check(t, errors.Join(errs...))
				p.wantLocksIn(schema)
			})
		})
	}
}

func TestBusyPoolGetsNoSparePoolAndLosesOne(t *testing.T) {
	p := shared(t)
	pool := p.appPool(2)
	s := p.borrow(pool)
	s.release(s.acquire("first"))
	// busy keeps the pool full of short statements while cond holds.
	busy := func(cond func() bool) {
		var wg sync.WaitGroup
		for i := range 4 {
			wg.Go(func() {
				for cond() {
					if _, err := pool.Exec(t.Context(), "SELECT pg_sleep(0.005)"); err != nil {
						t.Error(err)
					}
				}
			})
			wg.Go(func() {
				for ; cond(); time.Sleep(10 * time.Millisecond) {
					s.release(s.acquire(fmt.Sprint(i)))
				}
			})
		}
		wg.Wait()
	}
	start := time.Now()
	busy(func() bool { return time.Since(start) < 2*time.Second })
	if n := pool.attempts.Load(); n != 2 {
		t.Fatalf("a pool of two that keeps up has led to %d connections", n)
	}

	release := pool.exhaust()
	check(t, s.trySoon("exhausted"))
	release()
	start = time.Now()
	busy(func() bool { return spareOf(pool) != nil && time.Since(start) < 2*spareLinger })
	if spareOf(pool) != nil {
		t.Error("the pool has recovered, but keeps its spare one")
	}
}

func TestRequestPassesASpareConnectionThatAPoolerQueues(t *testing.T) {
	t.Parallel()
	server := pgtest.Start(t, pgtest.Options{})
	for _, mode := range []string{"session", "transaction"} {
		t.Run(mode, func(t *testing.T) {
			p := newPlace(t, server).via(server.StartBouncer(t, "default_pool_size=1", "pool_mode="+mode).Addr())
			pool := p.appPool(1)
			s := p.borrow(pool)
			s.release(s.acquire("first"))
			tx, err := pool.Begin(t.Context())
			check(t, err)
			defer tx.Rollback(t.Context())
			granted := async(func() error { return s.trySoon("a") })
			testutil.Eventually(t, "a spare connection", func() bool { return pool.spare() > 0 })
			time.Sleep(time.Second) // A client that trusts the login has sent its statement by now.
			check(t, tx.Commit(t.Context()))
			check(t, testutil.Receive(t, "the grant", granted))
			check(t, s.Close(t.Context()))
			testutil.Eventually(t, "the end of the spare connections", func() bool { return pool.spare() == 0 })
		})
	}
}

func TestSparePoolReconnectsAndClosesWithSilentServer(t *testing.T) {
	t.Parallel()
	p, link := linked(t)
	pool := p.appPool(1)
	s := p.borrow(pool)
	pool.exhaust()
	check(t, s.trySoon("a"))
	link.Reset()
	check(t, s.trySoon("b"))

	link.Stall()
	defer link.Heal()
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if _, err := s.Try(ctx, request("c")); err == nil {
		t.Error("a silent server has granted a lock")
	}
	start := time.Now()
	check(t, s.Close(t.Context()))
	if d := time.Since(start); d > 3*closeWait {
		t.Errorf("Close took %v", d)
	}
}

// Two programs have four connections each, and their role may have eight. A request waits about half
// a second. The holds are brief, because a longer one is watched for a failover, which cannot wait.
func TestQueueThatEndangersNoLockLeavesOtherProgramsTheirConnections(t *testing.T) {
	p := shared(t)
	pgtest.Shared(t).Exec(t, "ALTER ROLE "+p.role+" CONNECTION LIMIT 8")
	first := p.appPool(4)
	locks, err := New(first.Pool, &Options{Table: p.table()})
	check(t, err)
	defer locks.Close(t.Context())
	end := time.Now().Add(12 * time.Second)
	var wg sync.WaitGroup
	defer wg.Wait()
	repeat := func(f func() error) {
		for time.Now().Before(end) {
			if err := f(); err != nil {
				t.Error(err)
				return
			}
		}
	}
	lock := func() error {
		return locks.Do(t.Context(), "a", func(context.Context, *holdfast.Lease) error { return nil })
	}
	query := func() error {
		_, err := first.Exec(t.Context(), "SELECT pg_sleep(0.15)")
		return err
	}
	check(t, lock()) // The first request has several statements, which together wait for longer.
	wg.Go(func() { repeat(lock) })
	for range 16 {
		wg.Go(func() { repeat(query) })
	}
	time.Sleep(10 * time.Second)
	p.appPool(4).exhaust()
}

func TestCallsWithLittleTimeGetASpareConnection(t *testing.T) {
	for name, tt := range map[string]struct{ ttl, deadline time.Duration }{
		"short TTL":      {3 * time.Second, time.Minute},
		"short deadline": {time.Minute, time.Second},
	} {
		for _, way := range []string{"alone", "in a batch"} {
			t.Run(name+"/"+way, func(t *testing.T) {
				p := shared(t)
				pool := p.appPool(1)
				locks, err := New(pool.Pool, &Options{Table: p.table()})
				check(t, err)
				defer locks.Close(t.Context())
				nothing := func(context.Context, *holdfast.Lease) error { return nil }
				check(t, locks.Do(t.Context(), "first", nothing))
				pool.exhaust()
				if way == "in a batch" {
					ahead := async(func() error { return locks.Do(t.Context(), "ahead", nothing) })
					defer func() { check(t, <-ahead) }()
					time.Sleep(50 * time.Millisecond)
				}
				ctx, cancel := context.WithTimeout(t.Context(), tt.deadline)
				defer cancel()
				check(t, locks.Mutex("brief", &holdfast.MutexOptions{TTL: tt.ttl, Wait: time.Millisecond}).Do(ctx, nothing))
			})
		}
	}
}

func TestLoanGivesUpAnIdleConnectionThatIsDead(t *testing.T) {
	t.Parallel()
	p, link := linked(t)
	pool := p.appPool(1, alwaysPing)
	pool.exhaust()()
	link.Forget()
	defer link.HangUp()
	start := time.Now()
	p.borrow(pool)
	if d := time.Since(start); d > placeTimeout/2 {
		t.Errorf("New took %v", d)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*learnTimeout) // pgx takes 15 s to close the connection.
	defer cancel()
	check(t, pool.Ping(ctx))
}

// The application's queries hang on the old primary, which has sent no farewell.
func TestFullPoolWithAHookKeepsItsLockInASilentFailover(t *testing.T) {
	t.Parallel()
	old := pgtest.Start(t, pgtest.Options{})
	link := servertest.NewLink(t, old.Addr())
	p := newPlace(t, old).via(link.Addr())
	pool := p.appPool(4)
	locks, err := New(pool.Pool, &Options{Table: p.table()})
	check(t, err)
	defer locks.Close(t.Context())
	standby := old.StartReplica(t)
	const ttl = 12 * time.Second
	check(t, locks.Mutex("job", &holdfast.MutexOptions{TTL: ttl}).Do(t.Context(), func(ctx context.Context, _ *holdfast.Lease) error {
		pool.exhaust()
		standby.CatchUp(t)
		standby.Promote(t)
		link.Forget()
		link.Redirect(standby.Addr())
		backoff.Sleep(ctx, ttl)
		return nil
	}))
	link.HangUp()
}

func TestFullPoolWithoutHooksKeepsItsLockInARestart(t *testing.T) {
	t.Parallel()
	server := pgtest.Start(t, pgtest.Options{})
	p := newPlace(t, server)
	pool := p.appPool(2, withoutHooks)
	locks, err := New(pool.Pool, &Options{Table: p.table()})
	check(t, err)
	defer locks.Close(t.Context())
	const ttl = 12 * time.Second
	check(t, locks.Mutex("job", &holdfast.MutexOptions{TTL: ttl}).Do(t.Context(), func(ctx context.Context, _ *holdfast.Lease) error {
		pool.exhaust()
		server.Restart()
		backoff.Sleep(ctx, ttl)
		return nil
	}))
}

func TestErrorsNameTheFullPoolThatNoSpareConnectionCanReplace(t *testing.T) {
	t.Parallel()
	server := pgtest.Start(t, pgtest.Options{})
	p := newPlace(t, server)
	pool := p.appPool(1, dialing(server.Addr()))
	locks, err := New(pool.Pool, &Options{Table: p.table()})
	check(t, err)
	defer locks.Close(t.Context())
	mutex := locks.Mutex("job", &holdfast.MutexOptions{TTL: 10 * time.Second})
	lease, err := mutex.Lock(t.Context())
	check(t, err)
	defer pool.exhaust()()
	server.Restart()
	const cause = "all connections of the pool (1) are in use"
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second) // The cause is known once a request has timed out.
	defer cancel()
	_, err = locks.Mutex("short", nil).Lock(ctx)
	wantError(t, err, context.DeadlineExceeded, cause)
	_, err = locks.Mutex("patient", &holdfast.MutexOptions{Patience: 4 * time.Second}).Lock(t.Context())
	wantError(t, err, holdfast.ErrUnavailable, cause)
	testutil.Receive(t, "the loss", lease.Context().Done())
	wantError(t, lease.Check(), holdfast.ErrLost, cause)
}
