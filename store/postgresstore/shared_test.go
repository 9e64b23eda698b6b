package postgresstore

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
)

func TestSharing(t *testing.T) {
	backendtest.Sharing(t, func(t *testing.T) backendtest.Place {
		p := shared(t)
		return backendtest.Place{Store: p.open().Store, Backend: p.backend(), Exec: p.exec}
	})
}

// serializableClients returns a client of each opener, whose sessions default to that level.
func serializableClients(t *testing.T) (clients []*holdfast.Client) {
	p := shared(t)
	p.base += "&default_transaction_isolation=serializable"
	for _, open := range openers {
		c, err := holdfast.New(open(p).Store, &p.options().Client)
		check(t, err)
		t.Cleanup(func() { c.Close(t.Context()) })
		clients = append(clients, c)
	}
	return clients
}

func TestReadersAndWriters(t *testing.T) {
	backendtest.ReadersAndWriters(t, testutil.Rounds(t, 8, 100), serializableClients(t)...)
}

func TestSharedFormat(t *testing.T) {
	p := shared(t)
	s, r := p.open(), backendtest.Request(driver.Write, "a", time.Hour)
	s.Attach(driver.ClientInfo{PID: 7, Started: time.UnixMilli(5)}, nil)
	r.Owner, r.Floor = "c:1", 1<<52
	g, err := s.Try(t.Context(), r)
	check(t, err)
	want := func(query, want string) {
		t.Helper()
		if got := p.exec(query); got != want {
			t.Errorf("%s:\n got %s\nwant %s", query, got, want)
		}
	}
	want("SELECT client FROM holdfast_locks"+lockRows, "kind=write&host=&label=&pid=7&program=&started=5")
	check(t, s.Downgrade(t.Context(), g.Hold))
	want(`SELECT concat_ws(' ', l.state, l.owner, shared_from, l.expires_at = s.expires_at, to_jsonb(s) - 'granted_at' - 'expires_at')
		FROM holdfast_locks l JOIN holdfast_locks_shared s USING (name)`,
		`shared readers 4503599627370497 t {"id": 1258613504894522363, "name": "\\x61", "owner": "c:1", "state": "held", `+
			`"token": 4503599627370497, "client": "host=&label=&pid=7&program=&started=5", "permits": 0}`)
	s.release(g.Hold)
	want("SELECT state || (SELECT count(*) FROM holdfast_locks_shared) FROM holdfast_locks"+lockRows, "free0")
}

func TestReaderCleanup(t *testing.T) {
	p := shared(t)
	b := p.backend()
	p.exec(`UPDATE holdfast_locks_meta SET swept_at = now() - interval '1 hour';
		INSERT INTO holdfast_locks_shared VALUES (1, 'a', 'held', 'old', 1, now(), now() - interval '61 s', ''), (2, 'a', 'held', 'recent', 2, now(), now(), '')`)
	_, err := b.Sweep(t.Context(), "")
	check(t, err)
	if got := p.exec("SELECT string_agg(owner, ' ') FROM holdfast_locks_shared"); got != "recent" {
		t.Errorf("the cleanup left %q", got)
	}
}

// A release finds no other reader, and waits for the row while a grant has yet to commit.
func TestReleaseDuringGrant(t *testing.T) {
	p := shared(t)
	s, other := p.open(), p.open()
	h := backendtest.Acquire(t, s, driver.Read, "a", 2*time.Hour)
	p.exec(`CREATE FUNCTION pause() RETURNS trigger SET lock_timeout = 0 LANGUAGE plpgsql
			AS 'BEGIN PERFORM pg_advisory_xact_lock(43); RETURN NEW; END';
		CREATE TRIGGER pause BEFORE INSERT ON holdfast_locks_shared FOR EACH ROW EXECUTE FUNCTION pause()`)
	pause := p.begin("SELECT pg_advisory_xact_lock(43)")
	granted := async(func() error {
		_, err := other.Try(t.Context(), backendtest.Request(driver.Read, "a", time.Hour))
		return err
	})
	p.await("SELECT count(*) > 0 FROM pg_locks WHERE objid = 43 AND NOT granted")
	released := async(func() error { _, err := s.Release(t.Context(), h); return err })
	p.await("SELECT count(*) > 0 FROM pg_stat_activity WHERE usename = user AND wait_event = 'transactionid'")
	pause.Close(t.Context())
	check(t, testutil.Receive(t, "the grant", granted))
	check(t, testutil.Receive(t, "the release", released))
	if b := s.busy("a"); b.Left > time.Hour {
		t.Errorf("the lock is held for %v", b.Left)
	}
}

// listen returns the notifications for the lock that is named after the role.
func (p place) listen(b *backend) <-chan string {
	events := make(chan string, 1)
	check(p, b.Listen(p.Context(), sqlstore.Notices{Written: func(sqlstore.Digest, int64) {}, Ended: func() {}, Released: func(d sqlstore.Digest) {
		if d == sqlstore.DigestOf(p.role) { // Other tests use the same channel.
			events <- p.role
		}
	}}))
	return events
}

func TestLastReaderAndDowngradeNotify(t *testing.T) {
	p := shared(t)
	s, b := p.open(), p.backend()
	events := p.listen(b)
	h := backendtest.Acquire(t, s, driver.Write, p.role, time.Hour)
	_, err := b.Poll(t.Context(), []string{p.role})
	check(t, err)
	check(t, s.Downgrade(t.Context(), h))
	testutil.Receive(t, "a notification of the downgrade", events)
	s.release(backendtest.Acquire(t, s, driver.Read, p.role, time.Hour))
	s.release(h)
	testutil.Receive(t, "a notification of the release", events)
}
