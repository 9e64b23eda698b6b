package mysqlstore

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

const makeIdle = "UPDATE holdfast_locks SET expires_at = 1 WHERE state = 'free' AND name > ' '"

// atOffset returns a store for which the server's clock is stopped at an offset from now.
func atOffset(t *testing.T, url string, d time.Duration) *fixture {
	return openDSN(t, url, fmt.Sprint("timestamp=", time.Now().Add(d).Unix()))
}

// sweepAll deletes all released rows. It skips the claim, which a background pass may have.
func sweepAll(t *testing.T, url string, f *fixture) {
	t.Helper()
	mysqltest.Exec(t, url, makeIdle)
	_, err := f.backend.Sweep(t.Context(), " ")
	check(t, err)
	if n := mysqltest.Exec(t, url, "SELECT COUNT(*) FROM holdfast_locks WHERE state = 'free' AND name > ' '"); n != "0" {
		t.Fatalf("%s idle rows remain", n)
	}
}

func wantAbove(t *testing.T, token, last int64) {
	t.Helper()
	if token <= last || token >= 1<<53 {
		t.Errorf("token %d follows %d", token, last)
	}
}

func TestTokensSurviveCleanupAndClockStep(t *testing.T) {
	url := newURL(t)
	f, behind := open(t, url), atOffset(t, url, -30*time.Minute)
	kept, first := f.acquire("kept"), f.acquire("a")
	f.release(first)
	second := behind.acquire("a")
	wantAbove(t, second.Token, first.Token)
	behind.release(second)
	sweepAll(t, url, f)
	wantAbove(t, behind.acquire("a").Token, second.Token)
	f.wantHeld("kept", kept.Owner)
}

// A batch has read the floor and waits for its first row while a sweep finds its second.
func TestCleanupRacesWithInsert(t *testing.T) {
	url := newURL(t)
	sweeper, behind := openDSN(t, url, "").init().backend, atOffset(t, url, -24*time.Hour).backend
	behind.db.SetMaxOpenConns(1)
	_, err := behind.db.Exec("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED")
	check(t, err)
	old := newOps("a", "b")
	check(t, sweeper.Acquire(t.Context(), "c", old))
	check(t, sweeper.Release(t.Context(), again(old[1:], 0)))
	mysqltest.Exec(t, url, makeIdle)

	tx := begin(t, url, "SELECT 1 FROM holdfast_locks WHERE name = 'a' FOR UPDATE")
	ops := newOps("a", "b")
	acquired := background(t, func() error { return behind.Acquire(t.Context(), "c", ops) })
	awaitStatement(t, url, "INSERT%")
	var done atomic.Bool
	swept := background(t, func() error {
		defer done.Store(true)
		_, err := sweeper.Sweep(t.Context(), " ")
		return err
	})
	testutil.Eventually(t, "the sweep to end or wait", func() bool {
		return done.Load() || mysqltest.Exec(t, url, "SELECT id FROM information_schema.processlist WHERE db = DATABASE() AND info LIKE 'UPDATE%' AND time > 0") != ""
	})
	check(t, errors.Join(tx.Commit(), acquired(), swept()))
	wantApplied(t, ops, "-+")
	wantAbove(t, ops[1].Row.Token, old[1].Row.Token)
}

func TestSweepRunsOncePerInterval(t *testing.T) {
	url := newURL(t)
	for i, want := range []string{"a", "", "a"} {
		b := openDSN(t, url, fmt.Sprint("timestamp=", 1700000000+20*i)).init().backend
		check(t, b.Acquire(t.Context(), "c", newOps("a")))
		mysqltest.Exec(t, url, "UPDATE holdfast_locks SET expires_at = 1")
		if next, err := b.Sweep(t.Context(), ""); next != want || err != nil {
			t.Errorf("Sweep = %q, %v, want %q", next, err, want)
		}
	}
}

func TestTokensSurviveDroppedTables(t *testing.T) {
	url := newURL(t)
	f := open(t, url)
	h := f.acquire("a")
	for _, loss := range []string{"DROP TABLE holdfast_locks, holdfast_locks_meta", "DROP TABLE holdfast_locks", "TRUNCATE holdfast_locks; TRUNCATE holdfast_locks_meta"} {
		mysqltest.Exec(t, url, loss)
		wantError(t, f.renew(h), driver.ErrGone, "")
		f.Close(t.Context()) // It would wait for a pause, and place a stand-in.
		last := h.Token
		mysqltest.Exec(t, url, strings.Replace(loss, "TABLE", "TABLE IF EXISTS", 1))
		f = open(t, url)
		h = f.acquire("a")
		wantAbove(t, h.Token, last)
	}
}

func TestTokenLimit(t *testing.T) {
	url := newURL(t)
	f := open(t, url)
	f.release(f.acquire("a"))
	mysqltest.Exec(t, url, "UPDATE holdfast_locks SET token = 9007199254740991")
	wantError(t, f.try("a"), driver.ErrCorrupt, "too large")
}
