package postgresstore

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

// backend returns a backend whose tables exist.
func (p place) backend() *backend {
	check(p, p.open().Init(p.Context(), driver.InitOptions{}))
	t, err := parseTable(p.table(), "")
	check(p, err)
	b := &backend{database: borrowPool(p.pool()), table: t, id: fmt.Sprint(rand.Int64())}
	p.Cleanup(b.Close)
	_, err = b.Check(p.Context())
	check(p, err)
	return b
}

func TestStoredFormat(t *testing.T) {
	p := shared(t)
	s := p.open()
	s.Attach(driver.ClientInfo{Host: "h", PID: 7, Program: "job", Label: "é &", Started: time.UnixMilli(5)}, nil)
	r := request(`'"\,é`)
	r.Owner, r.Floor, r.TTL = "c:1", 1<<52, 25*time.Hour+61*time.Second+time.Microsecond
	g, err := s.Try(t.Context(), r)
	check(t, err)
	const want = `{"name": "\\x27225c2cc3a9", "owner": "c:1", "state": "held", "token": 4503599627370497, ` +
		`"client": "host=h&label=%C3%A9+%26&pid=7&program=job&started=5", "permits": null, "waiters": null, "shared_from": null} 1 day 01:01:01.000001 ` +
		`{"id": 1, "version": 2, "token_floor": 0}`
	got := p.exec(`SELECT concat_ws(' ', to_jsonb(l) - 'granted_at' - 'expires_at', expires_at - granted_at, to_jsonb(m) - 'swept_at')
		FROM holdfast_locks l, holdfast_locks_meta m` + lockRows)
	if got != want {
		t.Errorf("stored\n%s\nwant\n%s", got, want)
	}
	if hs, err := s.Inspect(t.Context(), ""); len(hs) != 1 || hs[0].Client.Label != "é &" || hs[0].Client.PID != 7 {
		t.Errorf("Inspect returned %+v, %v", hs, err)
	}
	const life = "SELECT concat_ws(' ', state, granted_at = 'epoch', owner = concat(" + serverStart + ", ' ', tableoid), " +
		"client = '00000001 ' || tableoid) FROM holdfast_locks WHERE name = " + lifeName
	if got := p.exec(life); got != "free t t t" {
		t.Errorf("the row of the life is %q", got)
	}
	wantState := func(want string) {
		t.Helper()
		if got := p.exec("SELECT state FROM holdfast_locks WHERE owner = 'c:1'"); got != want {
			t.Errorf("the state is %q, want %q", got, want)
		}
	}
	check(t, s.Break(t.Context(), r.Name, r.Owner, g.First, false))
	wantState("revoked")
	g.Hold.Rest = time.Hour
	s.release(g.Hold)
	wantState("resting")
	p.exec("UPDATE holdfast_locks SET state = 'of a later release'" + lockRows)
	s.busy(r.Name)
	check(t, s.Break(t.Context(), r.Name, r.Owner, g.First, true))
	wantState("free")
}

// A token far ahead of the clock is what a backward step of the clock leaves behind.
const ageRows = `UPDATE holdfast_locks SET token = 5e15, expires_at = now() - interval '2 minutes' ` + lockRows + ` AND state = 'free';`

func TestTokensAfterCleanup(t *testing.T) {
	p := shared(t)
	s := p.open()
	held := s.acquire("held")
	s.release(s.acquire("idle"))
	p.exec(ageRows + `INSERT INTO holdfast_locks SELECT i::text::bytea, 'held', '', i, now(), now() - interval '1 hour', '' FROM generate_series(1, 4500) i`)
	s.release(s.acquire("recent"))
	p.exec(`UPDATE holdfast_locks_meta SET swept_at = now() - interval '1 hour'`)
	p.open().acquire("first use")
	p.await("SELECT count(*) = 3 FROM holdfast_locks" + lockRows)
	check(t, s.renew(held))
	if h := s.acquire("idle"); h.Token <= 5e15 {
		t.Errorf("the token fell to %d", h.Token)
	}
}

func TestTokensDuringCleanup(t *testing.T) {
	p := shared(t)
	s, b := p.open(), p.backend()
	s.release(s.acquire("idle"))
	p.exec(ageRows + `
		CREATE FUNCTION pause() RETURNS trigger SET lock_timeout = 0 LANGUAGE plpgsql
			AS 'BEGIN PERFORM pg_advisory_xact_lock(41); RETURN NEW; END';
		CREATE TRIGGER pause BEFORE INSERT ON holdfast_locks FOR EACH ROW EXECUTE FUNCTION pause()`)
	pause := p.begin("SELECT pg_advisory_xact_lock(41)")
	done := async(func() error { return s.try("idle") })
	p.await("SELECT count(*) > 0 FROM pg_locks WHERE objid = 41 AND NOT granted")
	_, err := b.Sweep(t.Context(), "a")
	check(t, err)
	p.await("SELECT count(*) = 0 FROM holdfast_locks" + lockRows)
	pause.Close(t.Context())
	check(t, testutil.Receive(t, "the grant", done))
	if got := p.exec("SELECT token FROM holdfast_locks" + lockRows); got != "5000000000000001" {
		t.Errorf("the token fell to %s", got)
	}
}

// The row's token rises after the statement's snapshot.
func TestBlockAfterConcurrentGrant(t *testing.T) {
	p := shared(t)
	s, r := p.open(), request("a")
	s.release(s.acquire("a"))
	p.exec(`CREATE FUNCTION pause() RETURNS trigger SET lock_timeout = 0 LANGUAGE plpgsql
			AS 'BEGIN PERFORM pg_advisory_xact_lock(42); RETURN NEW; END';
		CREATE TRIGGER pause BEFORE INSERT ON holdfast_locks FOR EACH ROW EXECUTE FUNCTION pause()`)
	pause := p.begin("SELECT pg_advisory_xact_lock(42)")
	r.Block = 10
	var g driver.Grant
	done := async(func() (err error) {
		g, err = s.Try(t.Context(), r)
		return err
	})
	p.await("SELECT count(*) > 0 FROM pg_locks WHERE objid = 42 AND NOT granted")
	p.exec("UPDATE holdfast_locks SET token = 5e15" + lockRows)
	pause.Close(t.Context())
	check(t, testutil.Receive(t, "the grant", done))
	if g.First != 5e15+1 {
		t.Errorf("the block starts at %d", g.First)
	}
}

func TestTokensAfterTablesAreDropped(t *testing.T) {
	p := shared(t)
	s := p.open()
	old := s.acquire("a")
	p.exec("DROP TABLE holdfast_locks, holdfast_locks_meta")
	wantError(t, s.renew(old), driver.ErrGone, "")
	_, err := s.Release(t.Context(), old)
	check(t, err)
	if h := p.open().acquire("a"); h.Token <= old.Token {
		t.Errorf("token %d follows %d", h.Token, old.Token)
	}
	p.exec("UPDATE holdfast_locks SET token = 9007199254740991, state = 'free'" + lockRows)
	wantError(t, s.try("a"), driver.ErrCorrupt, "2^53")
}

func TestClockStepsForward(t *testing.T) {
	b := shared(t).backend()
	check(t, b.BeginLife(t.Context(), false))
	b.setClock(time.Now().Add(-time.Hour).UnixMicro())
	for _, want := range []bool{false, true} {
		op := &sqlstore.Op{Name: "a", Owner: "o", TTL: time.Hour, NotAfter: time.Now().Add(testutil.Timeout)}
		if err := b.Acquire(t.Context(), "", []*sqlstore.Op{op}); err != nil || op.Applied != want {
			t.Errorf("Applied is %v (%v), want %v", op.Applied, err, want)
		}
	}
}

func TestSynchronousCommit(t *testing.T) {
	forEachOpener(t, func(t *testing.T, open func(place) store) {
		for setting, durable := range map[string]string{"off": "on", "remote_apply": "remote_apply"} {
			p := shared(t)
			p.base += "&synchronous_commit=" + setting
			s := open(p)
			check(t, s.Init(t.Context(), driver.InitOptions{}))
			p.exec(`CREATE TABLE commits (n serial, setting text DEFAULT current_setting('synchronous_commit'));
				CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO commits DEFAULT VALUES; RETURN NULL; END';
				CREATE CONSTRAINT TRIGGER note AFTER INSERT OR UPDATE ON holdfast_locks INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note()`)
			s.release(s.acquire("a"))
			h := s.acquire("a")
			check(t, s.renew(h))
			check(t, s.Break(t.Context(), h.Name, h.Owner, h.Token, false))
			h.Rest = time.Hour
			s.release(h)
			want := strings.ReplaceAll("D off D D D D", "D", durable)
			if got := p.exec("SELECT string_agg(setting, ' ' ORDER BY n) FROM commits"); got != want {
				t.Errorf("committed with %q, want %q", got, want)
			}
		}
	})
}

func TestBlockedRow(t *testing.T) {
	p := shared(t)
	s := p.open()
	holds := []driver.Hold{s.acquire("a"), s.acquire("b"), s.acquire("c")}
	blocker := p.begin("SELECT FROM holdfast_locks WHERE name = 'b' FOR UPDATE")
	results := make(chan error, len(holds))
	go s.Renew(t.Context(), holds, func(_ int, _ driver.Validity, err error) { results <- err })
	check(t, testutil.Receive(t, "the renewal of a", results))
	check(t, testutil.Receive(t, "the renewal of c", results))
	s.busy("b")
	blocker.Close(t.Context())
	check(t, testutil.Receive(t, "the renewal of b", results))
}

func TestOverlappingBatches(t *testing.T) {
	p := shared(t)
	p.base += "&default_transaction_isolation=serializable"
	var wg sync.WaitGroup
	var held [20]sync.Mutex
	var tokens [20]int64
	for _, open := range openers {
		s := open(p)
		for range 16 {
			wg.Go(func() {
				for range testutil.Rounds(t, 15, 150) {
					i := rand.IntN(len(held))
					g, err := s.Try(t.Context(), request(fmt.Sprint(i)))
					if _, busy := errors.AsType[*driver.Busy](err); busy {
						continue
					}
					if err != nil || !held[i].TryLock() || g.First <= tokens[i] {
						t.Errorf("an error, a second holder or an old token: %+v, %v", g, err)
						return
					}
					tokens[i], err = g.First, s.renew(g.Hold)
					held[i].Unlock()
					if r, e := s.Release(t.Context(), g.Hold); err != nil || !r.Freed {
						t.Errorf("Renew: %v; Release: %+v, %v", err, r, e)
					}
				}
			})
		}
	}
	wg.Wait()
}

func TestNotifiesOnlyWaiters(t *testing.T) {
	p := newPlace(t, pgtest.Start(t, pgtest.Options{})) // The channel is shared by a database.
	s, b := p.open(), p.backend()
	events := make(chan string, 3)
	check(t, b.Listen(t.Context(), sqlstore.Notices{
		Released: func(d sqlstore.Digest) { events <- string(d) },
		Written:  func(d sqlstore.Digest, version int64) { events <- fmt.Sprint(d, " ", version) },
		Ended:    func() {},
	}))
	s.release(s.acquire("nobody waits"))
	h := s.acquire(strings.Repeat("é", 512))
	if rows, err := b.Poll(t.Context(), []string{h.Name}); len(rows) != 1 || !rows[0].Watched {
		t.Fatalf("Poll returned %+v, %v", rows, err)
	}
	s.release(h)
	digest := string(sqlstore.DigestOf(h.Name))
	if got := testutil.Receive(t, "a notification", events); got != digest {
		t.Errorf("notified of %q", got)
	}
	for _, put := range []driver.Put{{Version: 7}, {Version: 8}, {IfAtMost: 7, Version: 9}} {
		put.Name, put.Data = h.Name, []byte("x")
		_, err := s.Put(t.Context(), put)
		check(t, err)
	}
	for _, want := range []string{" 7", " 9"} {
		if got := testutil.Receive(t, "a notification", events); got != digest+want {
			t.Errorf("notified of %q, want version%s", got, want)
		}
	}
}

func TestConnectionsCountAgainstTheTightestLimit(t *testing.T) {
	p := shared(t)
	pgtest.Shared(t).Exec(t, "ALTER ROLE "+p.role+" CONNECTION LIMIT 3")
	b := p.backend()
	p.begin("")
	if got, err := b.Connections(t.Context()); got.Used < 2 || got.Limit != 3 || !got.Crowded() {
		t.Errorf("Connections = %+v, %v; want 2 of 3", got, err)
	}
}

func TestUserPool(t *testing.T) {
	p := shared(t)
	pool := p.pool()
	settings := func() (s string) {
		check(t, pool.QueryRow(t.Context(), "SELECT string_agg(setting, ' ') FROM pg_settings WHERE name NOT LIKE 'plpgsql.%'").Scan(&s))
		return s
	}
	before := settings()
	s := p.adopt(NewStore(pool, p.options()))
	h := s.acquire("a")
	_, woken := backendtest.Stand(t, s, "a")
	p.await("SELECT count(*) = 1 FROM pg_stat_activity WHERE usename = user AND query LIKE 'LISTEN%'")
	s.release(h)
	testutil.Receive(t, "the waiter", woken)
	if settings() != before {
		t.Error("the store changed the settings of a shared connection")
	}

	conn, err := pool.Acquire(t.Context())
	check(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = borrowPool(pool).query(ctx, load("status"))
	wantError(t, err, driver.ErrUnavailable, "a pool of its own")
	check(t, conn.Conn().DeallocateAll(t.Context()))
	conn.Release()
	s.acquire("b") // The waiter still has its ticket for a.
	check(t, s.Close(t.Context()))
	check(t, pool.Ping(t.Context()))
}
