//go:build linux || darwin || freebsd

package sqlitestore

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/pipe"
)

// A groupTest makes calls that meet in one group.
type groupTest struct {
	t     *testing.T
	s     *Store
	odb   *openDB
	limit time.Duration // of a group's time
}

func newGroupTest(t *testing.T) *groupTest {
	s := quietStore(t, privateDir(t))
	odb, err := s.currentDB(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	odb.notifier.Close() // it makes requests of its own
	return &groupTest{t: t, s: s, odb: odb, limit: time.Hour}
}

// run queues the calls in order behind an empty change that has the write lock. It returns
// their errors and the number of transactions.
func (g *groupTest) run(calls ...func() error) (errs []error, transactions int) {
	g.t.Helper()
	hooks := database.TestHooks{DB: g.odb.db}
	errs = make([]error, len(calls))
	before := requests(g.s)
	var wg sync.WaitGroup
	queue := sync.OnceFunc(func() {
		hooks.SetGroupTime(g.limit)
		for i, call := range calls {
			wg.Go(func() { errs[i] = call() })
			for start := time.Now(); hooks.Pending() <= i && time.Since(start) < testutil.Timeout; {
				runtime.Gosched()
			}
		}
	})
	if err := g.step(queue)(); err != nil {
		g.t.Errorf("the first change failed: %v", err)
	}
	wg.Wait()
	return errs, requests(g.s) - before
}

// want runs the calls, and checks that they succeed in the given number of transactions.
func (g *groupTest) want(transactions int, calls ...func() error) {
	g.t.Helper()
	if errs, n := g.run(calls...); errors.Join(errs...) != nil || n != transactions {
		g.t.Errorf("got %d transactions and errors %v, want %d and none", n, errs, transactions)
	}
}

func (g *groupTest) change(ctx context.Context, fn func(*change) error) func() error {
	return func() error { return g.odb.change(ctx, database.Routine, "changed", fn) }
}

// step returns a call that runs f in the transaction.
func (g *groupTest) step(f func()) func() error {
	return g.change(g.t.Context(), func(*change) error {
		f()
		return nil
	})
}

func (g *groupTest) try(ctx context.Context, r driver.Request) func() error {
	return func() error {
		_, err := g.s.Try(ctx, r)
		return err
	}
}

func (g *groupTest) lock(name string) func() error {
	return g.try(g.t.Context(), newRequest(name, time.Hour))
}

func (g *groupTest) release(r driver.Request) func() error {
	return func() error {
		got, err := g.s.Release(g.t.Context(), driver.Hold{Name: r.Name, Kind: r.Kind, Owner: r.Owner})
		if err == nil && !got.Freed {
			return driver.ErrGone
		}
		return err
	}
}

func TestConcurrentCyclesShareTwoTransactions(t *testing.T) {
	g := newGroupTest(t)
	var tries, releases []func() error
	for i := range 64 {
		r := newRequest(fmt.Sprint("n", i), time.Hour)
		tries, releases = append(tries, g.try(t.Context(), r)), append(releases, g.release(r))
	}
	g.want(1, tries...)
	wantRows(t, g.s, "(SELECT DISTINCT token FROM holds)", 64)
	g.want(1, releases...)
	wantRows(t, g.s, "holds", 0)
}

func TestGroupGrantsANameOnce(t *testing.T) {
	g := newGroupTest(t)
	errs, n := g.run(g.lock("n"), g.lock("n"))
	if errs[0] != nil || !errors.As(errs[1], new(*driver.Busy)) || n != 1 {
		t.Errorf("got %v in %d transactions, want a grant and a Busy in one", errs, n)
	}
}

func TestGroupEndsWhenItsTimeIsUp(t *testing.T) {
	g := newGroupTest(t)
	g.limit = 0
	g.want(3, g.lock("a"), g.lock("b"))
}

func TestFailureInGroupSparesTheOthers(t *testing.T) {
	for name, script := range map[string]string{
		"statement":   "DELETE FROM holds; SELECT * FROM missing",
		"transaction": "DELETE FROM holds; INSERT OR ROLLBACK INTO meta VALUES ('floor', 0)",
		"commit":      "DELETE FROM holds; PRAGMA defer_foreign_keys = ON; INSERT INTO waiters VALUES ('n', 'o', 'missing')",
	} {
		t.Run(name, func(t *testing.T) {
			g := newGroupTest(t)
			fail := g.change(t.Context(), func(*change) error {
				_, err := database.TestHooks{DB: g.odb.db}.Conn().ExecContext(context.Background(), script)
				return err
			})
			if errs, _ := g.run(g.lock("a"), fail, g.lock("b")); errs[0] != nil || errs[1] == nil || errs[2] != nil {
				t.Errorf("got %v, want only the second call to fail", errs)
			}
			wantRows(t, g.s, "holds", 2)
		})
	}
}

func TestCanceledCallLeavesTheGroup(t *testing.T) {
	for _, await := range []bool{false, true} {
		g := newGroupTest(t)
		ctx, cancel := context.WithCancel(t.Context())
		returned := make(chan struct{})
		errs, _ := g.run(g.step(func() {
			if cancel(); await {
				testutil.Receive(t, "the canceled call", returned)
			}
		}), func() error {
			defer close(returned)
			return g.try(ctx, newRequest("canceled", time.Hour))()
		}, g.lock("n"))
		if !errors.Is(errs[1], context.Canceled) || errs[2] != nil {
			t.Errorf("got %v, want only the second call to be canceled", errs)
		}
		wantRows(t, g.s, "holds WHERE name = 'canceled'", 0)
	}
}

// A call that is canceled too late must report its grant, so that the engine releases it.
func TestResultFollowsTheGroupsCommit(t *testing.T) {
	g := newGroupTest(t)
	ctx, cancel := context.WithCancel(t.Context())
	returned := make(chan struct{})
	g.want(1, func() error {
		defer close(returned)
		return g.try(ctx, newRequest("n", time.Hour))()
	}, g.step(func() {
		cancel()
		select {
		case <-returned:
			t.Error("Try returned before the commit")
		case <-time.After(20 * time.Millisecond):
		}
	}))
	wantRows(t, g.s, "holds", 1)
}

func TestNotificationFollowsTheGroupsCommit(t *testing.T) {
	g := newGroupTest(t)
	r := newRequest("n", time.Hour)
	g.want(1, g.try(t.Context(), r))
	key := pipe.Key("n", enqueue(t, g.s, "n").r.Owner)
	wantMessages := func(want uint32) {
		if n := g.odb.waits.messageCounts(key); n[0]+n[1] != want {
			t.Errorf("the waiter has got %v messages, want %d in all", n, want)
		}
	}
	refuse := g.change(t.Context(), func(*change) error { return driver.ErrGone })
	errs, _ := g.run(g.release(r), g.step(sync.OnceFunc(func() { wantMessages(0) })), refuse)
	if errs[0] != nil {
		t.Errorf("Release = %v", errs[0])
	}
	wantMessages(1) // none from the release that was rolled back
}

func TestGroupDoesNotOutrunTheClock(t *testing.T) {
	g := newGroupTest(t)
	r := newRequest("changed", time.Hour)
	r.Block = maxBlock
	g.want(1, g.change(t.Context(), func(c *change) (err error) {
		for i := 0; i < 100 && err == nil; i++ {
			err = c.grant(c.newTicket(r), r.TTL)
			if lead := c.floor - time.Now().UnixMicro(); lead > 3*maxBlock {
				return fmt.Errorf("the tokens are %d µs ahead", lead)
			}
		}
		return err
	}))
}
