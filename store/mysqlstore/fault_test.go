package mysqlstore

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

// interrupt calls f, and cancels it once wait has returned.
func interrupt(t *testing.T, wait func(), f func(context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	result := background(t, func() error { return f(ctx) })
	wait()
	cancel()
	wantError(t, result(), driver.ErrUnknown, "")
}

func TestLostReplies(t *testing.T) {
	s := mysqltest.Shared(t)
	for _, names := range [][]string{{"first"}, {"first", "second"}} {
		url, link := s.URL(t), servertest.NewLink(t, s.Addr())
		b, other, ops := open(t, link.URL(url)).init().backend, open(t, url), newOps(names...)
		acquire := func(ctx context.Context, ops []*sqlstore.Op) error { return b.Acquire(ctx, "c", ops) }
		loseAndRepeat := func(method func(context.Context, []*sqlstore.Op) error, ttl time.Duration, want string) {
			t.Helper()
			name := string(toHex("first"))
			link.ClearHistory()
			link.DropReplies(name)
			interrupt(t, func() { link.WaitReply(t, name) }, func(ctx context.Context) error { return method(ctx, again(ops, ttl)) })
			link.Heal()
			const tokens = "SELECT SUM(token) FROM holdfast_locks"
			before := mysqltest.Exec(t, url, tokens)
			ops = again(ops, ttl)
			check(t, method(t.Context(), ops))
			wantApplied(t, ops, want)
			if mysqltest.Exec(t, url, tokens) != before {
				t.Error("the repeated request changed a token")
			}
		}
		loseAndRepeat(acquire, time.Hour, "++")
		loseAndRepeat(b.Renew, time.Hour, "++")
		other.wantHeld("first", ops[0].Owner)
		loseAndRepeat(b.Release, 0, "--")
		other.acquire("first")
	}
}

// The write has committed, so a refusal of the read must not say that nothing happened.
func TestRefusedReadBackIsUnknown(t *testing.T) {
	s := mysqltest.Shared(t)
	url, link := s.URL(t), servertest.NewLink(t, s.Addr())
	f := open(t, link.URL(url)).init()
	open(t, url).acquire("b")
	link.ClearHistory()
	link.HoldRequests(readBackQuery)
	result := background(t, func() error { return f.backend.Acquire(t.Context(), "c", newOps("a", "b")) })
	link.WaitRequest(t, readBackQuery)
	mysqltest.Exec(t, url, "RENAME TABLE holdfast_locks TO moved")
	link.Resume()
	if err := result(); !errors.Is(err, driver.ErrUnknown) || errors.Is(err, driver.ErrRefused) {
		t.Errorf("Acquire = %v, want only %v", err, driver.ErrUnknown)
	}
}

// The hold expires after the renewal has started, while that waits for the row.
func TestLateRenewalDoesNotRevive(t *testing.T) {
	url := newURL(t)
	f := openDSN(t, url, "time_zone='-08:00'")
	h := f.acquire("a")
	tx := begin(t, url, "SELECT 1 FROM holdfast_locks FOR UPDATE")
	result := background(t, func() error { return f.renew(h) })
	awaitStatement(t, url, "UPDATE%SYSDATE%")
	_, err := tx.Exec("UPDATE holdfast_locks SET expires_at = " + commonMacros["now"])
	check(t, errors.Join(err, tx.Commit()))
	wantError(t, result(), driver.ErrGone, "")
	f.acquire("a")
}

func TestWaitForRowIsBounded(t *testing.T) {
	t.Parallel()
	url := newURL(t)
	f := open(t, url)
	f.acquire("a")
	begin(t, url, "SELECT 1 FROM holdfast_locks FOR UPDATE")
	wantError(t, f.backend.Acquire(t.Context(), "c", newOps("a")), sqlstore.ErrConflict, "")
}

// These cases share a server, because each start takes long.
func TestServerFaults(t *testing.T) {
	t.Parallel()
	s := mysqltest.Start(t, mysqltest.Options{Durable: true})
	set := func(t *testing.T, name, value string) {
		s.Exec(t, "SET GLOBAL "+name+" = "+value)
		t.Cleanup(func() { s.Exec(t, "SET GLOBAL "+name+" = DEFAULT") })
	}
	t.Run("restart", func(t *testing.T) {
		url := s.URL(t)
		f := open(t, url)
		h := f.acquire("a")
		s.Kill()
		wantError(t, open(t, url).try("a"), driver.ErrUnavailable, "refused")
		s.Restart()
		check(t, f.renew(h))
		f.wantHeld("a", h.Owner)
		f.release(h)
	})
	for user, newURL := range map[string]func(testing.TB) string{
		"app":  s.URL,
		"root": func(tb testing.TB) string { return s.AdminURL() + mysqltest.Config(tb, s.URL(tb)).DBName },
	} {
		t.Run("read-only/"+user, func(t *testing.T) {
			url, empty := newURL(t), newURL(t)
			f := openDSN(t, url, "") // It keeps its connections and prepared statements.
			h := f.acquire("a")
			set(t, "read_only", "ON")
			_, releaseErr := f.Release(t.Context(), h)
			for _, err := range []error{
				f.try("a"), f.try("b"), f.renew(h), releaseErr, f.Break(t.Context(), "a", h.Owner, h.Token, true),
				f.Ping(t.Context()), open(t, empty).try("a"),
			} {
				wantError(t, err, driver.ErrTemporary, "connect to the primary")
			}
			if held, err := f.Inspect(t.Context(), ""); len(held) != 1 || mysqltest.Exec(t, empty, "SHOW TABLES") != "" {
				t.Errorf("the read-only server was changed; Inspect = %v, %v", held, err)
			}
			f.wantFinding("role", driver.Critical)
		})
	}
	t.Run("no prepared statements", func(t *testing.T) {
		set(t, "max_prepared_stmt_count", "0")
		f := open(t, s.URL(t))
		f.release(f.acquire("a"))
	})
	t.Run("durability", func(t *testing.T) {
		f := open(t, s.URL(t))
		f.wantFinding("durability", driver.Fine)
		set(t, "innodb_flush_log_at_trx_commit", "2")
		f.wantFinding("durability", driver.Warning)
	})
}

func TestFullPool(t *testing.T) {
	f := openDSN(t, newURL(t), "")
	f.backend.db.SetMaxOpenConns(1)
	f.acquire("a")
	conn, err := f.backend.db.Conn(t.Context())
	check(t, err)
	defer conn.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	wantError(t, f.backend.Acquire(ctx, "c", newOps("b")), driver.ErrUnavailable, "SetMaxOpenConns")
}
