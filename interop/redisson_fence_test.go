package interop

import (
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

const sharedCounter = "?tokens=redisson"

// pauseJava starts the page's example, and lets its lock expire before it reaches the fence.
func (p fencePair) pauseJava() (resume func() error) {
	c := p.d.Send(Request{Op: "pay", Kind: "sql", Thread: "paused", Name: p.name, Key: "paused"})
	testutil.Eventually(p, "Java has acquired the lock", func() bool { return p.redis.Do("DEL", p.key) == int64(1) })
	return func() error {
		p.must(p.java("resume", "").Err())
		return p.d.Await(c).Err()
	}
}

// pauseGo returns a lease whose lock has expired.
func (p fencePair) pauseGo() fence.Lease {
	lease := p.lock(p.open(p.redis.Addr(), sharedCounter), time.Hour)
	p.Cleanup(func() { _ = lease.Unlock() }) // Closing the client waits for this.
	p.redis.Do("DEL", p.key)
	return lease
}

func TestSharedFenceRejectsFormerHolders(t *testing.T) {
	test := func(p fencePair) {
		locks := p.open(p.redis.Addr(), sharedCounter)
		resume := p.pauseJava()
		p.must(p.goPays(locks))
		p.wantStale("Java after Go", resume())

		lease := p.pauseGo()
		p.must(p.javaPays(""))
		p.wantStale("Go after Java", p.goAdds(lease))
		p.wantNumber(2)

		resume = p.pauseJava()
		p.must(p.guard.RDo(p.Context(), p.pauseGo(), func(*sql.Tx) error { return nil }))
		p.wantStale("Java after Go's reader", resume())
		p.wantNumber(2)

		resume, lease = p.pauseJava(), p.pauseGo()
		p.must(p.goPays(locks))
		p.payTogether(locks, 50, func() {
			p.wantStale("Java under load", resume())
			p.wantStale("Go under load", p.goAdds(lease))
		})
		p.wantNumber(3 + 4*50)
	}
	eachFence(t, test)
	t.Run("JPA", func(t *testing.T) {
		test(newFencePair(t, "redisson4", fence.Postgres, redistest.Shared(t).Addr(), "jpa"))
	})
}

func TestJavaRefusesALockInsideATransaction(t *testing.T) {
	p := newFencePair(t, "redisson4", fence.Postgres, redistest.Shared(t).Addr())
	p.must(p.java("begin", "").Err())
	if err := p.javaPays(""); err == nil || !strings.Contains(err.Error(), "outside the transaction") {
		t.Errorf("got %v, want a refusal", err)
	}
	p.must(p.java("commit", "").Err())
	p.wantNumber(0)
}

func TestJavasSaleStandsIfRedisDiesBeforeTheUnlock(t *testing.T) {
	server := redistest.Start(t, redistest.Spec{})
	p := newFencePair(t, "redisson4", fence.Postgres, server.Addr())
	p.redis = server
	resume := p.pauseJava()
	server.Kill()
	p.must(resume())
	p.wantNumber(1)
}

// The test waits for the page's own limits, of 30 s and 50 s.
func TestJavaStopsWaitingForAPausedHolder(t *testing.T) {
	t.Parallel()
	p := newFencePair(t, "redisson4", fence.Postgres, redistest.Shared(t).Addr())
	defer p.lock(p.open(p.redis.Addr(), sharedCounter), time.Hour).Unlock()
	tx, err := p.db.Begin()
	p.must(err)
	defer tx.Rollback()
	open := p.name + " with an open transaction"
	p.must(p.guard.Check(t.Context(), tx, fence.Token(open, 1)))
	replies := map[string]<-chan Reply{
		"is held":             p.d.Send(Request{Op: "pay", Kind: "sql", Thread: "lock", Name: p.name}),
		"canceling statement": p.d.Send(Request{Op: "pay", Kind: "sql", Thread: "fence", Name: open}),
	}
	for want, reply := range replies {
		if err := p.d.Await(reply).Err(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
	p.wantNumber(0)
}

func TestSpringRunsTheSchemaAsAScript(t *testing.T) {
	p := newFencePair(t, "redisson4", fence.Postgres, redistest.Shared(t).Addr())
	p.exec("DROP TABLE holdfast_fence")
	schema, err := fence.Schema(fence.Postgres, "")
	p.must(err)
	p.must(p.java("script", schema).Err())
	p.must(p.javaPays(""))
}

func TestJavaCommitsNothingAfterAFailedFence(t *testing.T) {
	eachFence(t, func(p fencePair) {
		const write = "UPDATE data SET n = n + 100"
		if err := p.java("fence", 9).Err(); err == nil || !strings.Contains(err.Error(), "needs a transaction") {
			p.Fatalf("the fence without a transaction: %v", err)
		}
		p.must(p.goAdds(fence.Token(p.name, 5))) // The 9 was not recorded.

		// The caller writes before and after the error, and commits.
		failedFence := func(token int64) error {
			p.must(p.java("begin", "").Err())
			p.must(p.java("execute", write).Err())
			err := p.java("fence", token).Err()
			p.java("execute", write)
			if p.java("commit", "").OK {
				p.Error("Java committed after the fence had failed")
			}
			p.wantNumber(1)
			return err
		}
		p.wantStale("Java", failedFence(4))
		p.exec("ALTER TABLE holdfast_fence RENAME TO away")
		if failedFence(5) == nil {
			p.Error("the fence passed without its table")
		}
		p.exec("ALTER TABLE away RENAME TO holdfast_fence")

		// An equal token is valid.
		p.must(errors.Join(p.java("begin", "").Err(), p.java("fence", 5).Err(), p.java("execute", write).Err(), p.java("commit", "").Err()))
		p.wantNumber(101)
	})
}

func TestJavaFenceTakesNoSnapshotOnMySQL(t *testing.T) {
	p := newFencePair(t, "redisson4", fence.MySQL, redistest.Shared(t).Addr())
	// The first round inserts the row. The others fence twice.
	for round, tokens := range [][]int64{{1}, {1, 1}, {2, 3}} {
		p.must(p.java("begin", "").Err())
		for _, token := range tokens {
			p.must(p.java("fence", token).Err())
		}
		p.exec("UPDATE data SET n = n + 1")
		if got, want := string(p.java("query", "SELECT n FROM data").Value), fmt.Sprintf(`"%d"`, round+1); got != want {
			t.Errorf("after the tokens %d, Java read %s, want %s", tokens, got, want)
		}
		p.must(p.java("commit", "").Err())
	}
}

// Go's check of an old snapshot cannot tell Java's writes from Go's, because both leave the
// same row. The Python and Node clients check with the same statements.
func TestGoNoticesJavasWritesAfterItsSnapshotOnMySQL(t *testing.T) {
	p := newFencePair(t, "redisson4", fence.MySQL, redistest.Shared(t).Addr())
	const base = 255 << 53 // A float64 cannot tell these tokens apart.
	// A step is j for Java or g for Go, and a token.
	commit := func(p fencePair, steps string) {
		for step := range strings.FieldsSeq(steps) {
			if token := base + int64(step[1]-'0'); step[0] == 'j' {
				p.must(p.javaCommits(token))
			} else {
				p.must(p.goAdds(fence.Token(p.name, token)))
			}
		}
	}
	row := func(p fencePair) (values [3]int64) {
		err := p.db.QueryRow("SELECT token, read_token, uses FROM holdfast_fence WHERE name = ?", p.name).Scan(&values[0], &values[1], &values[2])
		p.must(err)
		return values
	}
	// In a session at REPEATABLE READ, Go would refuse a late fence without looking at its snapshot.
	session, err := p.db.Conn(t.Context())
	p.must(err)
	defer session.Close()
	_, err = session.ExecContext(t.Context(), "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED")
	p.must(err)
	// Go checks the token 5 in a snapshot that lies between before and after.
	for i, c := range []struct {
		before, after string
		refused       bool
	}{
		{"j1", "", false},
		{"j1 j1 g2 j3", "", false},
		{"j1 j1", "g5 g5", false},
		{"", "j5 j5", false},
		{"g1 g1", "j5", false},
		{"", "j1", true},
		{"g1", "j2", true},
		{"j1", "j1", true},
		{"j1", "j1 g5", true},
		{"g1", "j2 g5", true},
	} {
		mixed, onlyGo := p.named(fmt.Sprint("mixed", i)), p.named(fmt.Sprint("go", i))
		commit(mixed, c.before)
		tx, err := session.BeginTx(t.Context(), &sql.TxOptions{Isolation: sql.LevelRepeatableRead})
		p.must(err)
		_, err = tx.Exec("SELECT n FROM data")
		p.must(err)
		commit(mixed, c.after)
		err = p.guard.Check(t.Context(), tx, fence.Token(mixed.name, base+5))
		tx.Rollback()
		var conflict interface{ SQLState() string }
		if refused := errors.As(err, &conflict) && conflict.SQLState() == "40001"; refused != c.refused || !refused && err != nil {
			t.Errorf("%+v: Check returned %v", c, err)
		}

		commit(onlyGo, strings.ReplaceAll(c.before+" "+c.after, "j", "g"))
		if got, want := row(mixed), row(onlyGo); got != want {
			t.Errorf("%+v: the row is %d, but Go alone leaves %d", c, got, want)
		}
	}
}
