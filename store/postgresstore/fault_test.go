package postgresstore

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/test/testutil"
	"github.com/holdfast-go/holdfast/test/testutil/pgtest"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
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
			p.await("SELECT count(*) = 1 FROM holdfast_locks WHERE " + applied)
			link.WaitDroppedReply(t, "")
			link.Heal()
			link.ClearHistory()
			wantError(t, testutil.Receive(t, "the error", done), driver.ErrUnknown, "")
		}
		lose("state = 'held'", func(ctx context.Context) error { _, err := s.Try(ctx, r); return err })
		token := record{p.exec("SELECT token FROM holdfast_locks")}.int(0)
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
