//go:build soak

package postgresstore

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

func TestConformanceOnUserPools(t *testing.T) {
	t.Parallel()
	for _, name := range sample.Pick(t.Name(), 1, []string{"pgxpool", "sql", "opaque"}) {
		t.Run(name, func(t *testing.T) { conform(t, shared, openers[name]) })
	}
}

func TestB047TransactionPooler(t *testing.T) {
	t.Parallel()
	server := pgtest.Start(t, pgtest.Options{})
	bouncer := server.StartBouncer(t, "default_pool_size=1", "server_idle_timeout=2")
	pooled := func(tb testing.TB) place { return newPlace(tb, server).via(bouncer.Addr()) }
	p := pooled(t)
	for _, name := range []string{"url", "pgxpool", "sql"} {
		s := openers[name](p)
		for range 100 {
			s.release(s.acquire("a"))
		}
	}
	if _, err := p.backend().listenConfig(t.Context()); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("the store would listen through the pooler: %v", err)
	}
	if got := pgtest.Exec(t, p.base, "SELECT count(*) || current_setting('enable_seqscan') FROM pg_prepared_statements"); got != "0on" {
		t.Errorf("the pooled session was changed: %s", got)
	}
	backendtest.ReadersAndWriters(t, 30, p.client(), p.client())
	backendtest.PermitHolders(t, 30, p.client(), p.client())
	conform(t, pooled, place.open)
}

func TestAsynchronousFailover(t *testing.T) {
	t.Parallel()
	primary := pgtest.Start(t, pgtest.Options{})
	p := newPlace(t, primary)
	replica := primary.StartReplica(t)
	s := openURL(t, strings.Replace(p.url(), primary.Addr(), replica.Addr()+","+primary.Addr(), 1))
	kept := s.acquire("kept")
	s.release(s.acquire("lost"))
	replica.CatchUp(t)
	wantFindings(t, s, driver.Warning, "replication")
	wantFindings(t, p.via(replica.Addr()).open(), driver.Critical, "role")

	for _, open := range openers { // An address moves from a replica to the primary.
		link := servertest.NewLink(t, replica.Addr())
		s := open(p.via(link.Addr()))
		wantError(t, s.try("kept"), driver.ErrTemporary, "connect to the primary")
		_, err := s.Get(t.Context(), "kept")
		wantError(t, err, driver.ErrTemporary, "connect to the primary")
		link.Redirect(primary.Addr())
		s.busy("kept")
	}

	replica.Link.DropReplies()
	lost := s.acquire("lost")
	primary.Kill()
	replica.Promote(t)
	s.reconnect()
	check(t, s.renew(kept))
	wantError(t, s.renew(lost), driver.ErrGone, "")
	wantError(t, s.try("other"), driver.ErrTemporary, "failed over")
	_, err := s.Release(t.Context(), lost)
	check(t, err)
	time.Sleep(sqlstore.Pause)
	if h := s.acquire("lost"); h.Token <= lost.Token {
		t.Errorf("token %d follows %d", h.Token, lost.Token)
	}
}

func TestTLS(t *testing.T) {
	t.Parallel()
	server := pgtest.Start(t, pgtest.Options{ClientCert: true})
	p := newPlace(t, server)
	p.open().acquire("a")
	bare, _, _ := strings.Cut(p.base, "?")
	bare += "?table=" + p.table()
	pair := bare + "&tls_cert=" + server.CertFile() + "&tls_key=" + server.KeyFile()
	openURL(t, pair+"&tls_ca="+server.CAFile()).busy("a")
	openURL(t, pair+"&tls_insecure=true").busy("a")
	wantError(t, openURL(t, pair).try("a"), driver.ErrRefused, "CA certificate")
	wantError(t, openURL(t, bare+"&sslmode=disable").try("a"), driver.ErrRefused, "pg_hba.conf")
}

func TestPasswordRotation(t *testing.T) {
	server := pgtest.Start(t, pgtest.Options{Password: secret})
	p := newPlace(t, server)
	bare := strings.Replace(p.url(), ":"+secret, "", 1)
	t.Setenv("HOLDFAST_POSTGRES_PASSWORD", secret)
	h := openURL(t, bare).acquire("a")
	pooled := servertest.WithAddr(t, bare, server.StartBouncer(t).Addr())
	wantError(t, openURL(t, pooled+"&password=x").try("a"), driver.ErrRefused, "check the user and the password")

	file := filepath.Join(t.TempDir(), "password")
	check(t, os.WriteFile(file, []byte(secret+"\r\n"), 0o600))
	s := openURL(t, bare+"&password_file="+file)
	check(t, s.renew(h))
	check(t, os.WriteFile(file, []byte("new"), 0o600))
	for _, password := range []string{secret, "new"} {
		server.Exec(t, "ALTER ROLE "+p.role+" PASSWORD '"+password+"'")
		testutil.Eventually(t, "closed connections", func() bool {
			return server.Exec(t, "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE usename = '"+p.role+"'") == "0"
		})
		s.reconnect()
		check(t, s.renew(h))
	}
}

func TestClosedTLSConnectionFailsNoLaterCall(t *testing.T) {
	t.Parallel()
	testClosedConnections(t, pgtest.Start(t, pgtest.Options{TLS: true}))
}
