package integration_test

import (
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/fence/internal/table"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

// The statement with which v0.5.0 records a writer's token.
const releasedRecord = `INSERT INTO holdfast_fence (name, token) VALUES (?, ?)
	ON DUPLICATE KEY UPDATE token = GREATEST(token, VALUES(token)), uses = uses + 1`

// beginAtOwnLevel begins a transaction at REPEATABLE READ in a session at READ COMMITTED.
func (d database) beginAtOwnLevel(t *testing.T) *sql.Tx {
	return d.beginIn(t, "READ COMMITTED", sql.LevelRepeatableRead)
}

func (d database) beginIn(t *testing.T, session string, own sql.IsolationLevel) *sql.Tx {
	conn := must(d.Conn(t.Context()))
	must(conn.ExecContext(t.Context(), "SET SESSION TRANSACTION ISOLATION LEVEL "+session))
	tx := must(conn.BeginTx(t.Context(), &sql.TxOptions{Isolation: own}))
	t.Cleanup(func() {
		tx.Rollback()
		conn.Close()
	})
	return tx
}

func wantLate(t *testing.T, err error) {
	t.Helper()
	want(t, err, holdfast.ErrInvalid)
	equal(t, err.Error(), strings.Contains(err.Error(), "follows another statement"), true)
}

func TestMySQLRefusesASnapshotFromBeforeAnotherHoldersWrite(t *testing.T) {
	d := openMySQL(t, mysqltest.Shared(t).URL(t))
	g := d.guard(t, nil)
	const base = 255 << 53 // A float64 cannot tell these tokens apart.
	// A step is w for a writer, r for a reader or o for a writer of v0.5.0, and a token.
	commit := func(name, steps string) {
		for step := range strings.FieldsSeq(steps) {
			lease := fence.Token(name, base+int64(step[1]-'0'))
			switch step[0] {
			case 'w':
				want(t, g.Do(t.Context(), lease, func(*sql.Tx) error { return nil }), nil)
			case 'r':
				tx := must(d.Begin())
				want(t, errors.Join(g.RCheck(t.Context(), tx, lease), tx.Commit()), nil)
			case 'o':
				must(d.Exec(releasedRecord, name, lease.Token()))
			}
		}
	}
	// The token 5 is checked in a snapshot that lies between before and after.
	for _, c := range []struct{ before, after, want string }{
		{"", "", "passed"},
		{"w1 o2 w3", "", "passed"},
		{"", "r3 r4", "passed"},
		{"w1", "r3 r4", "passed"},
		{"", "w5 w5", "passed"},
		{"w1 w1", "w5 w5", "passed"},
		{"o1 o1", "r2 w5", "passed"},
		{"w1 w5", "w5", "passed"},
		{"", "w1", "refused"},
		{"", "o1", "refused"},
		{"w1", "w2", "refused"},
		{"w1", "w1", "refused"},
		{"w1", "o1", "refused"},
		{"", "w1 w5", "refused"},
		{"w1", "w1 w5", "refused"},
		{"w1", "o2 w5", "refused"},
		{"w1", "w2 o5", "refused"},
		{"w1", "w6", "stale"},
	} {
		for form, check := range map[string]func(*sql.Tx, fence.Lease) error{
			"Check":  func(tx *sql.Tx, l fence.Lease) error { return g.Check(t.Context(), tx, l) },
			"RCheck": func(tx *sql.Tx, l fence.Lease) error { return g.RCheck(t.Context(), tx, l) },
		} {
			name := fmt.Sprintf("%s with [%s] before and [%s] after the snapshot", form, c.before, c.after)
			commit(name, c.before)
			tx := d.beginAtOwnLevel(t)
			must(tx.Exec("SELECT COUNT(*) FROM holdfast_fence"))
			commit(name, c.after)
			err, got := check(tx, fence.Token(name, base+5)), "passed"
			switch {
			case errors.Is(err, fence.ErrStale):
				got = "stale"
			case table.IsConflict(err):
				got = "refused"
			default:
				want(t, err, nil)
			}
			equal(t, name, got, c.want)
			equal(t, name+" commits", tx.Commit() == nil, got == "passed")
		}
	}
}

func TestMySQLCheckIsRefusedOnlyIfThereMayBeASnapshot(t *testing.T) {
	checkOrdersOfSteps(t, mysqltest.Shared(t).URL(t))
}

// checkOrdersOfSteps tests that a late check is refused, and that no other takes a snapshot.
// A step of each case is a lock's name, which is checked, or a statement.
func checkOrdersOfSteps(t *testing.T, url string) {
	d := openMySQL(t, url)
	g, second := d.guard(t, nil), d.guard(t, &fence.SQLOptions{Table: "second"})
	must(d.Exec("CREATE TABLE data AS SELECT 0 AS n"))
	must(d.Exec("CREATE TABLE note (n INTEGER)"))
	const read = "SELECT n FROM data"
	reused := mysqltest.Open(t, url)
	var last int64
	next := func(name string) fence.Lease {
		last++
		return fence.Token(name, last)
	}
	for _, c := range []struct {
		steps []string
		late  bool
	}{
		{[]string{"a"}, false},
		{[]string{"a", "b", "a", "c"}, false},
		{[]string{"reader", "a"}, false},
		{[]string{"SELECT 1", "SAVEPOINT s", "a", "RELEASE SAVEPOINT s"}, false},
		{[]string{"a", "SAVEPOINT s", "b", "ROLLBACK TO s", "c"}, false},
		{[]string{"a", "INSERT INTO note VALUES (1)", "b"}, false},
		{[]string{read}, true},
		{[]string{"INSERT INTO note VALUES (1)"}, true},
		{[]string{"a", "SELECT 1"}, true},
		{[]string{"a", read}, true},
		{[]string{"a", "SHOW COLUMNS FROM data"}, true},
		{[]string{"a", "START TRANSACTION WITH CONSISTENT SNAPSHOT"}, true},
		{[]string{"a", read, "COMMIT AND CHAIN", "a"}, false},
	} {
		for connection, db := range map[string]*sql.DB{"new": mysqltest.Open(t, url), "reused": reused} {
			t.Run(fmt.Sprint(c.steps, " on a ", connection, " connection"), func(t *testing.T) {
				tx := must(db.Begin())
				defer tx.Rollback()
				for _, step := range c.steps {
					switch step {
					case "a", "b", "c":
						want(t, g.Check(t.Context(), tx, next(step)), nil)
					case "reader":
						want(t, second.RCheck(t.Context(), tx, next(step)), nil)
					default:
						must(tx.Exec(step))
					}
				}
				want(t, g.Do(t.Context(), next("shared"), func(*sql.Tx) error { return nil }), nil)
				err := g.Check(t.Context(), tx, next("shared"))
				if c.late {
					wantLate(t, err)
					return
				}
				want(t, err, nil)
				must(d.Exec("UPDATE data SET n = n + 1"))
				var n int
				want(t, tx.QueryRow(read).Scan(&n), nil)
				equal(t, "the number", n, d.number(t, read))
			})
		}
	}
}

func TestMySQLLateCheckPassesOnlyInASessionWithoutSnapshots(t *testing.T) {
	d := openMySQL(t, mysqltest.Shared(t).URL(t))
	g := d.guard(t, nil)
	must(d.Exec("CREATE TABLE log (n INTEGER)"))
	must(d.Exec("CREATE TABLE seat (no INTEGER)"))
	const count = "SELECT COUNT(*) FROM seat"
	for _, level := range []string{"READ UNCOMMITTED", "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"} {
		tx := d.beginIn(t, level, sql.LevelDefault)
		must(tx.Exec("INSERT INTO log VALUES ()"))
		err := g.Check(t.Context(), tx, token(1))
		if level == "REPEATABLE READ" {
			wantLate(t, err)
			equal(t, "a retry is invited", table.IsConflict(err), false)
			want(t, tx.Commit(), sql.ErrTxDone)
			continue
		}
		must(d.Exec("INSERT INTO seat VALUES (1)"))
		var seen int
		want(t, errors.Join(err, tx.QueryRow(count).Scan(&seen), tx.Commit()), nil)
		equal(t, "sales at "+level, seen, d.number(t, count))
	}
}

func TestMySQLCheckInsideDoTakesNoSnapshot(t *testing.T) {
	ctx, d := t.Context(), openMySQL(t, mysqltest.Shared(t).URL(t))
	g, second := d.guard(t, nil), d.guard(t, nil)
	must(d.Exec("CREATE TABLE data AS SELECT 0 AS n"))
	for round := 1; round <= 3; round++ {
		var n int
		want(t, g.Do(ctx, token(1), func(tx *sql.Tx) error {
			want(t, second.Check(ctx, tx, fence.Token("second", 1)), nil)
			want(t, g.RCheck(ctx, tx, fence.Token("third", 1)), nil)
			must(d.Exec("UPDATE data SET n = n + 1"))
			return tx.QueryRow("SELECT n FROM data").Scan(&n)
		}), nil)
		equal(t, "the number", n, round)
	}
	err := g.Do(ctx, token(1), func(tx *sql.Tx) error {
		must(tx.Exec("SELECT n FROM data"))
		want(t, g.Do(ctx, fence.Token("second", 2), func(*sql.Tx) error { return nil }), nil)
		return g.Check(ctx, tx, fence.Token("second", 3))
	})
	wantLate(t, err)
}

func TestMySQLRefusesAnOldSnapshotAfterTheCountersWereReset(t *testing.T) {
	ctx, server := t.Context(), mysqltest.Shared(t)
	url := server.URL(t)
	g := openMySQL(t, url).guard(t, nil)
	// The driver cannot reset a session as some pools do, but root can reset its counters.
	session := mysqltest.Open(t, server.AdminURL()+mysqltest.Config(t, url).DBName)
	session.SetMaxOpenConns(1)
	// The second check leaves Handler_savepoint at 1, as a late check does after the reset.
	tx := must(session.BeginTx(ctx, nil))
	want(t, errors.Join(g.Check(ctx, tx, token(1)), g.Check(ctx, tx, token(1)), tx.Commit()), nil)
	must(session.Exec("FLUSH STATUS"))

	tx = must(session.BeginTx(ctx, nil))
	must(tx.Exec("SELECT COUNT(*) FROM holdfast_fence"))
	want(t, g.Do(ctx, token(2), doNothing), nil)
	wantLate(t, g.Check(ctx, tx, token(3)))
}

func TestMySQLTellsAnAdopterFromTheHolderBeforeIt(t *testing.T) {
	ctx, d := t.Context(), openMySQL(t, mysqltest.Shared(t).URL(t))
	g, locks := d.guard(t, nil), must(memstore.New(memstore.NewServer(), nil))
	defer locks.Close(ctx)
	afterRead := func() *sql.Tx {
		tx := d.beginAtOwnLevel(t)
		must(tx.Exec("SELECT COUNT(*) FROM holdfast_fence"))
		return tx
	}
	for name, write := range map[string]func(fence.Lease) error{
		"Do": func(l fence.Lease) error { return g.Do(ctx, l, func(*sql.Tx) error { return nil }) },
		"Check": func(l fence.Lease) error {
			tx := afterRead()
			return errors.Join(g.Check(ctx, tx, l), tx.Commit())
		},
	} {
		first := must(locks.Mutex(name, nil).Lock(ctx))
		early := []*sql.Tx{afterRead(), afterRead()}
		want(t, write(fence.WithEpoch(first, 1)), nil)
		adopted := must(locks.Adopt(ctx, must(first.Detach(ctx)), nil))
		lease := fence.WithEpoch(adopted, 1)
		for _, tx := range early {
			equal(t, name+": refused", table.IsConflict(g.Check(ctx, tx, lease)), true)
			tx.Rollback()
		}
		// As for any lease, its own writes do not outdate a snapshot.
		late := afterRead()
		want(t, write(lease), nil)
		want(t, errors.Join(g.Check(ctx, late, lease), late.Commit(), adopted.Unlock()), nil)
	}
}

func TestMySQLCheckSeesTheWriteForWhichItHasWaited(t *testing.T) {
	d := openMySQL(t, mysqltest.Shared(t).URL(t))
	g := d.guard(t, nil)
	must(d.Exec("CREATE TABLE data AS SELECT 0 AS n"))
	first, second, done := must(d.Begin()), must(d.Begin()), make(chan error, 1)
	defer first.Rollback()
	defer second.Rollback()
	want(t, g.Check(t.Context(), first, token(1)), nil)
	must(first.Exec("UPDATE data SET n = 1"))
	go func() { done <- g.Check(t.Context(), second, token(2)) }()
	testutil.Eventually(t, "the second check waits", func() bool {
		return d.number(t, "SELECT COUNT(*) FROM information_schema.processlist WHERE db = DATABASE() AND state = 'update'") > 0
	})
	want(t, first.Commit(), nil)
	want(t, testutil.Receive(t, "the second check", done), nil)
	var n int
	want(t, second.QueryRow("SELECT n FROM data").Scan(&n), nil)
	equal(t, "the number", n, 1)
}

// Some drivers turn warnings into errors. Only Oracle's server warns of VALUES().
func TestMySQLStatementsRaiseNoWarning(t *testing.T) {
	d := openMySQL(t, mysqltest.Shared(t).URL(t))
	d.guard(t, nil)
	tx, statements := must(d.Begin()), must(table.New("mysql", ""))
	defer tx.Rollback()
	writer, reader := statements.Writer, statements.Reader
	for _, s := range []table.Statement{writer.Record, writer.Record, writer.Newest, reader.Record, reader.Newest, statements.Lock, statements.Origin, statements.Session, statements.Counters, statements.Enlist, statements.Isolation} {
		// A warning may belong to the preparation, so the arguments go into the text.
		text := s.Text
		for _, arg := range s.Args(token(1)) {
			text = strings.Replace(text, "?", fmt.Sprintf("%#v", arg), 1)
		}
		must(tx.Exec(text))
		var level, code, message string
		if err := tx.QueryRow("SHOW WARNINGS").Scan(&level, &code, &message); err != sql.ErrNoRows {
			t.Errorf("%s: %s %v", text, message, err)
		}
	}
}
