//go:build soak

package postgresstore

import (
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

func TestFullNotifyQueueStopsNothing(t *testing.T) {
	t.Parallel()
	server := pgtest.Start(t, pgtest.Options{})
	if server.Exec(t, "SELECT count(*) FROM pg_settings WHERE name = 'max_notify_queue_pages'") == "0" {
		t.Skip("not applicable: before PostgreSQL 17, the queue takes 8 GB to fill")
	}
	server.Exec(t, "ALTER SYSTEM SET max_notify_queue_pages = 64")
	server.Restart()
	p := newPlace(t, server)
	s, waiter := p.open(), p.open()
	h := s.acquire("a")
	r, woken := backendtest.Stand(t, waiter, "a")
	p.await("SELECT waiters IS NOT NULL FROM holdfast_locks WHERE name = 'a'")

	_, err := p.begin("LISTEN app; COMMIT").Exec(t.Context(), "BEGIN")
	check(t, err)
	filler := p.begin("ROLLBACK")
	for size := 7000; size > 0; {
		if _, err := filler.Exec(t.Context(), "NOTIFY app, '"+strings.Repeat("x", size)+"'"); sqlState(err) == limitExceeded {
			size /= 10
		} else {
			check(t, err)
		}
	}
	s.release(h)
	testutil.Receive(t, "the turn", woken)
	g, err := waiter.Try(t.Context(), r)
	check(t, err)
	backendtest.Stand(t, s, "a")
	waiter.release(g.Hold) // It would call that ticket.
	_, err = s.Put(t.Context(), driver.Put{Name: "v", Version: 1, Data: []byte("x")})
	check(t, err)
	wantFindings(t, s, driver.Warning, "notify-queue")
}

func TestOldSnapshotSlowsNoReadOfQueuesOrPermits(t *testing.T) {
	p := newPlace(t, pgtest.Start(t, pgtest.Options{}))
	s := p.open()
	backendtest.Take(t, s, "permits", 1, 2)
	s.acquire("fair")
	_, err := p.begin("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ").Exec(t.Context(), "SELECT 1")
	check(t, err)
	const dead = 20000
	p.exec(`INSERT INTO holdfast_locks_queue (id, name, owner, expires_at, kind, shared, arrived_at, client)
			SELECT i, 'fair', '', now(), 'mutex', false, now(), '' FROM generate_series(1, ` + strconv.Itoa(dead) + `) i;
		INSERT INTO holdfast_locks_shared
			SELECT i, 'permits', 'held', '', 1e15 * 8, now(), now() - interval '1 hour', '', 1 FROM generate_series(1, ` + strconv.Itoa(dead) + `) i;
		DELETE FROM holdfast_locks_queue; DELETE FROM holdfast_locks_shared WHERE owner = ''`)
	const reads = 200
	for range reads {
		_ = backendtest.TryFair(t, s, "fair")
		_, _ = s.Try(t.Context(), backendtest.PermitRequest("permits", 2, 2))
	}
	for range oldSnapshot {
		s.release(s.acquire("busy"))
	}
	wantFindings(t, s, driver.Warning, "snapshot")

	s.Close(t.Context()) // A session reports its counts when it ends.
	p.await("SELECT count(*) = 0 FROM pg_stat_activity WHERE application_name = 'holdfast'")
	for _, table := range []string{"queue", "shared"} {
		entries := record{p.exec("SELECT sum(idx_tup_read) FROM pg_stat_user_indexes WHERE relname = 'holdfast_locks_" + table + "'")}.int(0)
		if entries == 0 || entries > dead*reads/5 {
			t.Errorf("%d reads visited %d rows of the %s table, which has %d dead ones", reads, entries, table, dead)
		}
	}
}
