package postgresstore

import (
	"errors"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

func TestTicketStatements(t *testing.T) {
	p := shared(t)
	b := p.backend()
	backendtest.Tickets(t, b)
	p.exec(`UPDATE holdfast_locks_meta SET swept_at = now() - interval '1 hour';
		INSERT INTO holdfast_locks_queue (id, name, owner, expires_at, kind, shared, arrived_at, client)
		VALUES (1, 'a', 'old', now() - interval '61 s', 'read', true, now(), ''), (2, 'a', 'recent', now(), 'read', true, now(), '')`)
	_, err := b.Sweep(t.Context(), "")
	check(t, err)
	if got := p.exec("SELECT string_agg(owner, ' ') FROM holdfast_locks_queue"); got != "recent" {
		t.Errorf("the cleanup left %q", got)
	}
}

func TestPlaceStatements(t *testing.T) { backendtest.Places(t, shared(t).backend()) }

func TestTicketFormat(t *testing.T) {
	p := shared(t)
	s, r := p.open(), backendtest.FairRequest("a")
	s.acquire("a")
	r.Owner = "c:1"
	s.Try(t.Context(), r)
	const want = `{"id": 1258613504894522363, "kind": "mutex", "name": "\\x61", "owner": "c:1", "client": "&calls=holdfastID", "shared": false, "arrival": 1, "permits": 0, "capacity": 0}`
	if got := p.exec("SELECT regexp_replace((to_jsonb(q) - 'expires_at' - 'arrived_at')::text, 'holdfast[0-9]+', 'holdfastID') FROM holdfast_locks_queue q"); got != want {
		t.Errorf("stored %s, want %s", got, want)
	}
	if hs, err := s.Inspect(t.Context(), "a"); len(hs) != 1 || hs[0].Waiters != 1 {
		t.Errorf("Inspect returned %+v, %v, want one waiter", hs, err)
	}
}

func TestQueueTableIsCreatedOnDemand(t *testing.T) {
	p := shared(t)
	p.open().acquire("held")
	p.exec("DROP TABLE holdfast_locks_queue")
	var results []<-chan error
	for _, name := range []string{"a", "b", "c"} {
		s := p.open()
		results = append(results, async(func() error { return backendtest.TryFair(t, s, name) }))
	}
	for _, result := range results {
		check(t, testutil.Receive(t, "a reply", result))
	}
}

func TestOnlyFairLocksNeedTheQueueTable(t *testing.T) {
	p, server := shared(t), pgtest.Shared(t)
	schema := p.role + "_admin"
	url := p.base + "&table=" + schema + ".locks"
	script, err := Schema(url)
	check(t, err)
	server.Exec(t, "CREATE SCHEMA "+schema+"; "+script+"DROP TABLE "+schema+".locks_queue")
	s := openURL(t, url)
	h := s.acquire("a")
	_, err = s.Inspect(t.Context(), "")
	check(t, err)
	s.release(h)
	wantError(t, backendtest.TryFair(t, s, "a"), driver.ErrRefused, "holdfast init --print")
	wantError(t, s.Init(t.Context(), driver.InitOptions{}), driver.ErrRefused, "holdfast init --print")
	wantFindings(t, s, driver.Warning, "queue")

	server.Exec(t, script)
	wantFindings(t, s, driver.Fine, "queue")
	check(t, backendtest.TryFair(t, s, "a"))
	if err := backendtest.TryFair(t, s, "a"); !errors.As(err, new(*driver.Busy)) {
		t.Errorf("Try returned %v, want Busy", err)
	}
}
