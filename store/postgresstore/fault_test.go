package postgresstore

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

func linked(t *testing.T) (place, *servertest.Link) {
	link := servertest.NewLink(t, pgtest.Shared(t).Addr())
	return shared(t).via(link.Addr()), link
}

// reconnect uses up the connections that a fault has broken.
func (s store) reconnect() {
	testutil.Eventually(s.tb, "a new connection", func() bool { return s.Ping(s.tb.Context()) == nil })
}

func TestB019LostReplies(t *testing.T) {
	forEachOpener(t, func(t *testing.T, open func(place) store) {
		p, link := linked(t)
		s, r := open(p), request("a")
		check(t, s.Init(t.Context(), driver.InitOptions{}))
		lose := func(applied string, f func(context.Context) error) {
			t.Helper()
			link.DropReplies(r.Owner)
			done := async(func() error { return f(t.Context()) })
			p.await("SELECT count(*) = 1 FROM holdfast_locks" + lockRows + " AND " + applied)
			link.WaitDroppedReply(t, "")
			link.Heal()
			link.ClearHistory()
			wantError(t, testutil.Receive(t, "the error", done), driver.ErrUnknown, "")
		}
		lose("state = 'held'", func(ctx context.Context) error { _, err := s.Try(ctx, r); return err })
		token := record{p.exec("SELECT token FROM holdfast_locks" + lockRows)}.int(0)
		g, err := s.Try(t.Context(), r)
		if err != nil || g.First != token {
			t.Fatalf("the repeated Try returned %+v, %v; want token %d", g, err, token)
		}
		g.Hold.TTL = 48 * time.Hour
		lose("expires_at > now() + '1 day'", func(context.Context) error { return s.renew(g.Hold) })
		lose("state = 'free'", func(ctx context.Context) error { _, err := s.Release(ctx, g.Hold); return err })
		next := s.acquire("a")
		if again, err := s.Release(t.Context(), g.Hold); err != nil || again.Freed || again.Token != next.Token {
			t.Errorf("the repeated Release returned %+v, %v", again, err)
		}
		check(t, s.renew(next))
	})
}

func TestLateRequest(t *testing.T) {
	t.Parallel()
	p, link := linked(t)
	s, r := p.open(), request("a")
	check(t, s.Init(t.Context(), driver.InitOptions{}))
	link.HoldRequests(r.Owner)
	r.NotAfter = time.Now().Add(3 * time.Second)
	done := async(func() error { _, err := s.Try(t.Context(), r); return err })
	testutil.Eventually(t, "the request is sent or refused", func() bool { return len(link.Requests(r.Owner))+len(done) > 0 })
	if len(done) > 0 && time.Now().Before(r.NotAfter) { // After a stall, the client itself refuses it.
		t.Fatalf("Try returned %v before its deadline", <-done)
	}
	time.Sleep(time.Until(r.NotAfter))
	link.Resume()
	wantError(t, testutil.Receive(t, "the refusal", done), driver.ErrTemporary, "deadline")
	s.acquire("a")
}

func TestLateReply(t *testing.T) {
	forEachOpener(t, func(t *testing.T, open func(place) store) {
		p, link := linked(t)
		s, r := open(p), request("a")
		check(t, s.Init(t.Context(), driver.InitOptions{}))
		ctx, cancel := context.WithCancel(t.Context())
		link.HoldReplies(r.Owner)
		done := async(func() error { _, err := s.Try(ctx, r); return err })
		link.WaitReply(t, r.Owner)
		cancel()
		wantError(t, testutil.Receive(t, "the error", done), driver.ErrUnknown, "")
		link.Resume()
		s.busy("a") // The late grant is not taken for this request's reply.
	})
}

func TestClosedConnectionFailsNoLaterCall(t *testing.T) { testClosedConnections(t, pgtest.Shared(t)) }

func testClosedConnections(t *testing.T, server *pgtest.Server) {
	for _, name := range []string{"url", "pgxpool", "sql"} {
		t.Run(name, func(t *testing.T) {
			link := servertest.NewLink(t, server.Addr())
			p := newPlace(t, server)
			for addr, closeAll := range map[string]func(){link.Addr(): link.Reset, server.Addr(): func() { terminate(t, server, p.role) }} {
				s := openers[name](p.via(addr))
				for range 3 {
					h := s.acquire("a")
					closeAll()
					s.release(h)
					closeAll()
				}
			}
		})
	}
}

// terminate ends the sessions of a role.
func terminate(t *testing.T, server *pgtest.Server, role string) {
	pids := server.Exec(t, "SELECT coalesce(array_agg(pid), '{}') FROM pg_stat_activity WHERE usename = '"+role+"'")
	testutil.Eventually(t, "the sessions end", func() bool {
		return server.Exec(t, "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE pid = ANY ('"+pids+"')") == "0"
	})
}

func TestSessionThatEndsBeforeARequestArrives(t *testing.T) {
	p, link := linked(t)
	s, r := p.open(), request("a")
	check(t, s.Init(t.Context(), driver.InitOptions{}))
	link.HoldRequests(r.Owner)
	done := async(func() error { _, err := s.Try(t.Context(), r); return err })
	link.WaitRequest(t, r.Owner)
	terminate(t, pgtest.Shared(t), p.role)
	testutil.Eventually(t, "another request or a result", func() bool { return len(link.Requests(r.Owner))+len(done) > 1 })
	link.Resume()
	check(t, testutil.Receive(t, "the result", done))
}

func TestSessionThatEndsDuringARequestIsNotRepeated(t *testing.T) {
	p := shared(t)
	s := p.open()
	check(t, s.Init(t.Context(), driver.InitOptions{}))
	p.exec(`CREATE SEQUENCE runs;
		CREATE FUNCTION quit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM nextval(''runs''), pg_terminate_backend(pg_backend_pid()), pg_sleep(60); END';
		CREATE TRIGGER quit AFTER INSERT ON holdfast_locks EXECUTE FUNCTION quit()`)
	wantError(t, s.try("a"), driver.ErrUnknown, "terminating")
	if runs := p.exec("SELECT last_value FROM runs"); runs != "1" {
		t.Errorf("the request ran %s times", runs)
	}
}

func TestCrash(t *testing.T) {
	t.Parallel()
	server := pgtest.Start(t, pgtest.Options{Settings: []string{"synchronous_commit=off", "wal_writer_delay=10s"}})
	p := newPlace(t, server)
	s := p.open()
	h := s.acquire("a")
	server.Kill()
	_, err := holdfast.Open(t.Context(), p.url(), &p.options().Client)
	wantError(t, err, holdfast.ErrUnavailable, "refused")
	server.Restart()
	s.reconnect()
	s.busy("a")
	check(t, s.renew(h))
}

func TestRefusedConnections(t *testing.T) {
	t.Parallel()
	p := newPlace(t, pgtest.Start(t, pgtest.Options{Password: secret}))
	for url, want := range map[string]string{
		strings.Replace(p.url(), secret, secret+"x", 1): "check the user and the password",
		p.url() + "&dbname=missing":                     "create the database",
		p.url() + "&tabel=x":                            `"tabel"; correct that`,
		p.url() + "&sslmode=require":                    "change sslmode",
		p.url() + "&default_transaction_read_only=on":   "connect to the primary",
	} {
		_, err := holdfast.Open(t.Context(), url, &p.options().Client)
		wantError(t, err, holdfast.ErrRefused, want)
		wantError(t, openURL(t, url).try("a"), driver.ErrRefused, want)
	}
}
