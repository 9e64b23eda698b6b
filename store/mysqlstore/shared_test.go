package mysqlstore

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

func placeAt(t *testing.T, url string) backendtest.Place {
	f, exec := open(t, url).init(), func(s string) string { return mysqltest.Exec(t, url, s) }
	return backendtest.Place{Store: f.Store, Backend: f.backend, Exec: exec, LongAgo: "1"}
}

func TestSharing(t *testing.T) {
	backendtest.Sharing(t, func(t *testing.T) backendtest.Place { return placeAt(t, newURL(t)) })
}

// fixturePerLevel returns a store for each isolation level.
func fixturePerLevel(t *testing.T, url string) (fixtures []*fixture) {
	isolation := "transaction_isolation"
	if mysqltest.Shared(t).MariaDB() {
		isolation = "tx_isolation"
	}
	for _, level := range []string{"READ-UNCOMMITTED", "READ-COMMITTED", "REPEATABLE-READ", "SERIALIZABLE"} {
		fixtures = append(fixtures, openDSN(t, url, isolation+"='"+level+"'").init())
	}
	return fixtures
}

func clientPerLevel(t *testing.T) (clients []*holdfast.Client) {
	for _, f := range fixturePerLevel(t, newURL(t)) {
		clients = append(clients, newClient(t, f.backend.db))
	}
	return clients
}

func TestReadersAndWriters(t *testing.T) {
	backendtest.ReadersAndWriters(t, testutil.Rounds(t, 8, 100), clientPerLevel(t)...)
}

const stateAndReaders = "SELECT CONCAT(state, (SELECT COUNT(*) FROM holdfast_locks_shared)) FROM holdfast_locks" + backendtest.LockRows

func TestSharedFormat(t *testing.T) {
	url := newURL(t)
	f := openDSN(t, url, "timestamp=1700000000")
	f.Attach(driver.ClientInfo{PID: 7, Started: time.UnixMilli(5)}, nil)
	r := backendtest.Request(driver.Write, "a", time.Second)
	r.Owner, r.Floor = "c:1", 2e15
	g, err := f.Try(t.Context(), r)
	check(t, err)
	want := func(query, want string) {
		t.Helper()
		if got := mysqltest.Exec(t, url, query); got != want {
			t.Errorf("%s:\n got %s\nwant %s", query, got, want)
		}
	}
	const client = "host=&label=&pid=7&program=&started=5"
	want("SELECT client FROM holdfast_locks"+backendtest.LockRows, "kind=write&"+client)
	check(t, f.Downgrade(t.Context(), g.Hold))
	want("SELECT CONCAT_WS(' ', state, owner, shared_from, expires_at) FROM holdfast_locks"+backendtest.LockRows, "shared readers 2000000000000001 1700000001000000")
	want("SELECT CONCAT_WS(' ', id, name, state, owner, token, granted_at, expires_at, client) FROM holdfast_locks_shared",
		"1258613504894522363 a held c:1 2000000000000001 1700000000000000 1700000001000000 "+client)
	f.release(g.Hold)
	want(stateAndReaders, "free0")
}

func TestReaderCleanup(t *testing.T) {
	url := newURL(t)
	f := openDSN(t, url, "timestamp=100&sql_safe_updates=1").init()
	mysqltest.Exec(t, url, "INSERT INTO holdfast_locks_shared VALUES (1, 'a', 'held', 'old', 1, 0, 39e6, 0, '', 0), (2, 'a', 'held', 'recent', 2, 0, 41e6, 0, '', 0)")
	_, err := f.backend.Sweep(t.Context(), "")
	check(t, err)
	if got := mysqltest.Exec(t, url, "SELECT GROUP_CONCAT(owner) FROM holdfast_locks_shared"); got != "recent" {
		t.Errorf("the cleanup left %q", got)
	}
}

// A pausedClient has a store whose requests can be held back.
type pausedClient struct {
	*fixture
	link *servertest.Link
}

func openPaused(t *testing.T, url string) pausedClient {
	link := servertest.NewLink(t, mysqltest.Shared(t).Addr())
	f := open(t, link.URL(url)).init()
	f.backend.noPrepare.Store(true) // so that each request has its statement's text
	return pausedClient{f, link}
}

// pause runs f until it sends a statement that contains text. The result lets it finish.
func (c pausedClient) pause(text string, f func() error) (resume func() error) {
	c.link.ClearHistory()
	c.link.HoldRequests(text)
	result := background(c.tb, f)
	c.link.WaitRequest(c.tb, text)
	return func() error {
		c.link.Resume()
		return result()
	}
}

func (c pausedClient) pauseRead(text string, g *driver.Grant) (resume func() error) {
	return c.pause(text, func() (err error) {
		*g, err = c.Try(c.tb.Context(), backendtest.Request(driver.Read, "a", time.Hour))
		return err
	})
}

const insertReader, extendCover = "INSERT INTO `holdfast_locks_shared`", "shared_from <="

// readBackQuery starts read_back.sql. FOR UPDATE would also match the count of connections, which
// a new client sends in the background.
const readBackQuery = "SELECT name, state, owner, token"

// A reader is paused before its insert, and the lock is freed. A writer may come and go, and
// another reader may follow.
func TestPausedReader(t *testing.T) {
	for _, others := range []string{"none", "writer", "writer and reader"} {
		t.Run(others, func(t *testing.T) {
			url := newURL(t)
			f, slow := open(t, url), openPaused(t, url)
			last := backendtest.Acquire(t, f, driver.Read, "a", time.Hour)
			var g driver.Grant
			resume := slow.pauseRead(insertReader, &g)
			f.release(last)
			if others != "none" {
				last = f.acquire("a")
			}
			if others == "writer" {
				if err := resume(); !errors.As(err, new(*driver.Busy)) {
					t.Errorf("the reader got %v, want Busy", err)
				}
				if n := mysqltest.Exec(t, url, "SELECT COUNT(*) FROM holdfast_locks_shared"); n != "0" {
					t.Errorf("%s readers remain", n)
				}
				return
			}
			if others != "none" {
				f.release(last)
				backendtest.Acquire(t, f, driver.Read, "a", time.Minute)
			}
			check(t, resume())
			wantAbove(t, g.First, last.Token)
			f.wantHeld("a", g.Hold.Owner)
		})
	}
}

// A release has found no reader, and frees the lock only after the next one was granted.
func TestPausedRelease(t *testing.T) {
	url := newURL(t)
	reader, releaser := openPaused(t, url), openPaused(t, url)
	h := backendtest.Acquire(t, releaser, driver.Read, "a", time.Hour)
	var g driver.Grant
	grant := reader.pauseRead(insertReader, &g)
	release := releaser.pause("'free', state", func() error { _, err := releaser.Release(t.Context(), h); return err })
	check(t, errors.Join(grant(), release()))
	if state := mysqltest.Exec(t, url, "SELECT state FROM holdfast_locks"+backendtest.LockRows); state != "shared" {
		t.Errorf("the lock is %s", state)
	}
}

// After a lost reply to any step, both a repeated Try and a Release leave nothing behind.
func TestReaderLosesReply(t *testing.T) {
	url := newURL(t)
	slow := openPaused(t, url)
	for _, step := range []string{"LOCK IN SHARE MODE", insertReader, extendCover} {
		for _, repeat := range []bool{false, true} {
			r := backendtest.Request(driver.Read, "a", time.Hour)
			try := func(ctx context.Context) error { _, err := slow.Try(ctx, r); return err }
			slow.link.ClearHistory()
			slow.link.DropReplies(step)
			interrupt(t, func() { slow.link.WaitDroppedReply(t, "") }, try)
			slow.link.Heal()
			if repeat {
				check(t, try(t.Context()))
				slow.wantHeld("a", r.Owner)
			}
			_, err := slow.Release(t.Context(), driver.Hold{Name: "a", Kind: r.Kind, Owner: r.Owner})
			if got := mysqltest.Exec(t, url, stateAndReaders); got != "free0" || err != nil {
				t.Errorf("after %s, the state and the number of readers are %s (%v)", step, got, err)
			}
		}
	}
}

// The owner's next attempt is granted before the deletion of its void row arrives.
func TestLateDiscardLeavesReader(t *testing.T) {
	url := newURL(t)
	f, slow, r := open(t, url), openPaused(t, url), backendtest.Request(driver.Read, "a", time.Hour)
	try := func(f *fixture) error { _, err := f.Try(t.Context(), r); return err }
	check(t, try(f))
	mysqltest.Exec(t, url, "DELETE FROM holdfast_locks"+backendtest.LockRows)
	ops := []*sqlstore.Op{{Name: "a", Owner: r.Owner, TTL: time.Hour}}
	fmt.Sscan(mysqltest.Exec(t, url, "SELECT id FROM holdfast_locks_shared"), &ops[0].ID)
	resume := slow.pause("DELETE", func() error { return slow.backend.Share(t.Context(), "c", ops) })
	check(t, errors.Join(try(f), resume()))
	f.wantHeld("a", r.Owner)
}

// A renewal covers the lock again after its reader has released it.
func TestRenewalDuringReleaseWakesWaiter(t *testing.T) {
	url := newURL(t)
	f, slow, r := open(t, url), openPaused(t, url), request("a")
	h := backendtest.Acquire(t, f, driver.Read, "a", time.Hour)
	_, busy := f.Try(t.Context(), r)
	resume := slow.pause(extendCover, func() error { return slow.renew(h) })
	f.release(h)
	check(t, resume())
	check(t, background(t, func() error { return f.Wait(t.Context(), r, busy.(*driver.Busy)) })())
	f.acquire("a")
}

// One hold of a batch was downgraded, and the other lock is taken before it is read back.
func TestReleaseBesideDowngradedHold(t *testing.T) {
	url := newURL(t)
	f, slow := open(t, url), openPaused(t, url)
	a, b := backendtest.Acquire(t, f, driver.Write, "a", time.Hour), f.acquire("b")
	check(t, f.Downgrade(t.Context(), a))
	ops := []*sqlstore.Op{{Name: "a", Owner: a.Owner, Token: a.Token}, {Name: "b", Owner: b.Owner, Token: b.Token}}
	resume := slow.pause(readBackQuery, func() error { return slow.backend.Release(t.Context(), ops) })
	f.acquire("b")
	check(t, resume())
	wantApplied(t, ops, "-+")
}

func TestRenewalDuringDowngrade(t *testing.T) {
	url := newURL(t)
	f, slow := open(t, url), openPaused(t, url)
	h := backendtest.Acquire(t, f, driver.Write, "a", time.Hour)
	resume := slow.pause("shared_from = token", func() error { return slow.Downgrade(t.Context(), h) })
	longer := h
	longer.TTL = 5 * time.Hour
	check(t, errors.Join(f.renew(longer), resume()))
	if hs, err := f.Inspect(t.Context(), "a"); len(hs) != 1 || hs[0].Kind != driver.Read || hs[0].Left < 4*time.Hour {
		t.Errorf("Inspect returned %+v, %v, want a reader with five hours", hs, err)
	}
}

// The reader's row exists, so a refusal of the last step must not say that nothing happened.
func TestRefusedCoverIsUnknown(t *testing.T) {
	url := newURL(t)
	resume := openPaused(t, url).pauseRead(extendCover, new(driver.Grant))
	mysqltest.Exec(t, url, "RENAME TABLE holdfast_locks TO moved")
	if err := resume(); !errors.Is(err, driver.ErrUnknown) || errors.Is(err, driver.ErrRefused) {
		t.Errorf("Try = %v, want only %v", err, driver.ErrUnknown)
	}
}

// Another reader takes a token before a batch has read back its own.
func TestReaderTokensOfOverwrittenBatch(t *testing.T) {
	url := newURL(t)
	slow := openPaused(t, url)
	ops := newOps("a", "b")
	ops[0].ID, ops[1].ID = 1, 2
	resume := slow.pause(readBackQuery, func() error { return slow.backend.Share(t.Context(), "c", ops) })
	other := backendtest.Acquire(t, open(t, url), driver.Read, "a", time.Hour)
	check(t, resume())
	wantApplied(t, ops, "++")
	wantAbove(t, ops[0].Row.Token, other.Token)
}

// A renewal moves its reader in the index, where a scan without a snapshot can miss it. An
// uncommitted deletion has the same effect.
func TestCoverIgnoresUncommittedChanges(t *testing.T) {
	url := newURL(t)
	f := open(t, url)
	f.backend.db.SetMaxOpenConns(1)
	_, err := f.backend.db.Exec("SET SESSION TRANSACTION ISOLATION LEVEL READ UNCOMMITTED")
	check(t, err)
	h := backendtest.Acquire(t, f, driver.Read, "a", time.Hour)
	begin(t, url, "DELETE FROM holdfast_locks_shared")
	f.wantHeld("a", h.Owner)
	var n int
	if err := f.backend.db.QueryRow("SELECT COUNT(*) FROM holdfast_locks_shared").Scan(&n); n != 0 || err != nil {
		t.Errorf("the connection's isolation level has changed: it sees %d readers (%v)", n, err)
	}
}

func TestCoverReadsOneReader(t *testing.T) {
	f := openDSN(t, newURL(t), "").init()
	f.backend.db.SetMaxOpenConns(1)
	var ops []*sqlstore.Op
	for i := range int64(200) {
		ops = append(ops, &sqlstore.Op{Name: fmt.Sprint(i / 100), Owner: fmt.Sprint(i), ID: i, TTL: time.Hour, Spare: 99 - i%100})
	}
	check(t, f.backend.Share(t.Context(), "c", ops))
	reads := func() (n int) {
		for _, name := range []string{"Handler_read_next", "Handler_read_prev"} {
			var value int
			check(t, f.backend.db.QueryRow("SHOW SESSION STATUS LIKE '"+name+"'").Scan(new(string), &value))
			n += value
		}
		return n
	}
	for _, names := range [][]string{{"0"}, {"0", "1"}} {
		before := reads()
		_, err := f.backend.Covers(t.Context(), names)
		check(t, err)
		_, err = f.backend.Usage(t.Context(), names)
		if n := reads() - before; n > 10 || err != nil {
			t.Errorf("Covers and Usage of %q read %d rows (%v)", names, n, err)
		}
	}
}
