package mysqlstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

// TestAnyDSN runs each statement, alone and in a batch, on an application's pool with
// one connection. A client with default settings must see the same locks.
func TestAnyDSN(t *testing.T) {
	dsns := []string{
		"", "clientFoundRows=true", "autocommit=0", "interpolateParams=true&multiStatements=true&parseTime=true",
		"charset=latin1", "charset=gbk", "character_set_connection=ascii", "collation=utf8mb4_unicode_ci", "time_zone='%2B05:45'",
		"sql_mode=''", "sql_mode='ANSI,TRADITIONAL,NO_BACKSLASH_ESCAPES,HIGH_NOT_PRECEDENCE'", "sql_safe_updates=1&sql_select_limit=1",
	}
	s, isolation := mysqltest.Shared(t), "transaction_isolation"
	if s.MariaDB() {
		dsns, isolation = append(dsns, "sql_mode='ORACLE,SIMULTANEOUS_ASSIGNMENT,EMPTY_STRING_IS_NULL'"), "tx_isolation"
	}
	for _, level := range []string{"READ-UNCOMMITTED", "READ-COMMITTED", "SERIALIZABLE"} {
		dsns = append(dsns, isolation+"='"+level+"'")
	}
	for _, dsn := range dsns {
		t.Run(dsn, func(t *testing.T) {
			url := s.URL(t)
			f, other := openDSN(t, url, dsn), open(t, url)
			f.backend.db.SetMaxOpenConns(1)
			f.init()
			checkLifeCycle(t, f, other, `锁🔒\'?$ttl`)
			checkLifeCycle(t, f, other, "A", "a", "a ", strings.Repeat("z", driver.MaxNameBytes), "ä", `锁🔒\'?$ttl`)
			backendtest.Tickets(t, f.backend)
			backendtest.SharedBatch(t, f, f.backend)
			backendtest.PermitBatch(t, f, f.backend)
			backendtest.ValueStatements(t, f.Store, f.backend)
			f.wantFinding("clock", driver.Fine)
			sweepAll(t, url, f)
			backendtest.Places(t, f.backend)
			var autocommit bool
			check(t, f.backend.db.QueryRow("SELECT @@autocommit").Scan(&autocommit))
			if autocommit == (dsn == "autocommit=0") {
				t.Error("the connection's autocommit has changed")
			}
		})
	}
}

func checkLifeCycle(t *testing.T, f, other *fixture, names ...string) {
	ctx, b := t.Context(), f.backend
	acquire := func(ctx context.Context, ops []*sqlstore.Op) error { return b.Acquire(ctx, "c", ops) }
	step := func(method func(context.Context, []*sqlstore.Op) error, ops []*sqlstore.Op, result string) []*sqlstore.Op {
		t.Helper()
		check(t, method(ctx, ops))
		wantApplied(t, ops, strings.Repeat(result, len(ops)))
		return ops
	}
	for range 2 { // with new and with existing rows
		ops := step(acquire, newOps(names...), "+")
		repeated := step(acquire, again(ops, time.Minute), "+")
		for range 2 { // Only the first refusal changes the row.
			step(acquire, newOps(names...), "-")
		}
		step(b.Renew, again(ops, time.Minute), "+")
		step(b.Renew, newOps(names...), "-")
		step(b.Release, newOps(names...), "-")
		polled, err := b.Poll(ctx, names)
		check(t, err)
		listed, err := b.Inspect(ctx, "")
		check(t, err)
		for i, op := range ops {
			other.wantHeld(op.Name, op.Owner)
			for _, row := range []sqlstore.Row{repeated[i].Row, polled[i], listed[i]} {
				if row.Name != op.Name || row.Token != op.Row.Token || row.Left.Round(10*time.Minute) != time.Hour {
					t.Errorf("row %+v does not match the grant %+v", row, *op)
				}
			}
		}
		check(t, f.Break(ctx, ops[0].Name, ops[0].Owner, ops[0].Row.Token, false))
		step(b.Renew, again(ops[:1], time.Hour), "-")
		step(b.Release, again(ops, 0), "+")
		step(b.Release, again(ops, 0), "-")
	}
}

func TestAutocommitTurnedOffLater(t *testing.T) {
	url := newURL(t)
	f := openDSN(t, url, "")
	f.backend.db.SetMaxOpenConns(1)
	f.init()
	_, err := f.backend.db.Exec("SET autocommit = 0")
	check(t, err)
	open(t, url).wantHeld("a", f.acquire("a").Owner)
}

func TestMixedBatch(t *testing.T) {
	f := open(t, newURL(t))
	ctx, b := t.Context(), f.backend
	rival := f.acquire("b")
	ops := newOps("a", "b", "c", "d")
	ops[2].TTL = 5 * time.Hour
	wantHours := func(want ...time.Duration) {
		t.Helper()
		wantApplied(t, ops, "+-++")
		for i, op := range ops {
			if op.Row.Left.Round(time.Hour) != want[i]*time.Hour {
				t.Errorf("%s has %v left, want %d hours", op.Name, op.Row.Left, want[i])
			}
		}
	}
	check(t, b.Acquire(ctx, "c", ops))
	wantHours(1, 1, 5, 1)
	ops = again(ops, 2*time.Hour)
	ops[3].TTL = 3 * time.Hour
	check(t, b.Renew(ctx, ops))
	wantHours(2, 1, 5, 3)
	ops = again(ops, 0)
	ops[2].TTL = 4 * time.Hour
	check(t, b.Release(ctx, ops))
	wantHours(0, 1, 4, 0)
	f.wantHeld("b", rival.Owner)
	f.wantHeld("c", ops[2].Owner)
}

func TestReleaseReportsContention(t *testing.T) {
	f := open(t, newURL(t)).init()
	ops := newOps("a", "b", "c", "d")
	check(t, f.backend.Acquire(t.Context(), "c", ops))
	f.wantHeld("a", ops[0].Owner)
	f.wantHeld("c", ops[2].Owner)
	ops = again(ops, 0)
	for _, batch := range [][]*sqlstore.Op{ops[:2], ops[2:3], ops[3:]} {
		check(t, f.backend.Release(t.Context(), batch))
	}
	for i, want := range []int{-1, 0, -1, 0} {
		if ops[i].Waiters != want {
			t.Errorf("Waiters of %s is %d, want %d", ops[i].Name, ops[i].Waiters, want)
		}
	}
}

func TestReleasedLocksTakenBeforeReadBack(t *testing.T) {
	for affected, want := range map[int64]string{1: "+---", 2: "unknown", 3: "+++-"} {
		ops := newOps("released", "taken", "taken too", "missing")
		ops[0].Applied, ops[1].Row.Owner, ops[2].Row.Owner = true, "next", "next"
		if err := settleReleases(ops, affected); want == "unknown" {
			wantError(t, err, driver.ErrUnknown, "")
		} else {
			check(t, err)
			wantApplied(t, ops, want)
		}
	}
}

// The backend is called directly, because the store would hide a deadlock by resending.
func TestOverlappingBatchesDoNotDeadlock(t *testing.T) {
	url := newURL(t)
	var holders [12]atomic.Int32
	var wg sync.WaitGroup
	for client := range 4 {
		b := openDSN(t, url, "").init().backend
		wg.Go(func() {
			for round := range testutil.Rounds(t, 30, 500) {
				var ops []*sqlstore.Op
				for i := round % 3; i < len(holders); i += client + 1 {
					ops = append(ops, newOps(string(rune('a'+i)))...)
				}
				err := b.Acquire(t.Context(), "c", ops)
				if ops = slices.DeleteFunc(ops, func(op *sqlstore.Op) bool { return !op.Applied }); len(ops) > 0 {
					count := func(delta int32) {
						for _, op := range ops {
							if holders[op.Name[0]-'a'].Add(delta) > 1 {
								t.Errorf("%s has two holders", op.Name)
							}
						}
					}
					count(1)
					err = errors.Join(err, b.Renew(t.Context(), again(ops, time.Hour)))
					count(-1)
					err = errors.Join(err, b.Release(t.Context(), again(ops, 0)))
				}
				if err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	wg.Wait()
}

func TestRenewalTakesOneStatementPerBatch(t *testing.T) {
	s := mysqltest.Shared(t)
	link := servertest.NewLink(t, s.Addr())
	f := open(t, link.URL(s.URL(t))).init()
	batches := testutil.Rounds(t, 2, 20)
	var holds []driver.Hold
	for range batches {
		var ops []*sqlstore.Op
		for i := range sqlstore.MaxBatch {
			ops = append(ops, newOps(fmt.Sprintf("%08d", len(holds)))...)
			holds = append(holds, driver.Hold{Name: ops[i].Name, Owner: ops[i].Owner, TTL: time.Hour})
		}
		check(t, f.backend.Acquire(t.Context(), "c", ops))
	}
	link.ClearHistory()
	f.Renew(t.Context(), holds, func(_ int, _ driver.Validity, err error) { check(t, err) })
	if n := len(link.Requests("holdfast_locks")); n != batches {
		t.Errorf("%d holds took %d statements, want %d", len(holds), n, batches)
	}
}
