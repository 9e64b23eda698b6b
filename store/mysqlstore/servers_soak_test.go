//go:build soak

package mysqlstore

import (
	"strings"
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

func TestConformanceOnApplicationPool(t *testing.T) {
	t.Parallel()
	conform(t, mysqltest.Shared(t), func(tb testing.TB, url string) *fixture {
		f := openDSN(tb, url, "autocommit=0&clientFoundRows=true&charset=latin1&time_zone='-08:00'")
		f.backend.db.SetMaxOpenConns(1)
		return f
	})
}

func TestTLS(t *testing.T) {
	t.Parallel()
	s := mysqltest.Start(t, mysqltest.Options{ClientCert: true, Password: "s3cret"})
	base, _, _ := strings.Cut(s.URL(t), "?")
	url := base + "?tls_cert=" + s.CertFile() + "&tls_key=" + s.KeyFile() + "&"
	ca, otherCA := s.CAFile(), servertest.NewCertificates(t, t.TempDir()).CAFile()
	for _, params := range []string{"tls=true&tls_ca=" + ca, "tls=true&tls_insecure=true", "tls=preferred", "ssl-mode=REQUIRED", "ssl-mode=VERIFY_CA&ssl-ca=" + ca} {
		f := open(t, url+params)
		f.acquire(params)
	}
	for _, params := range []string{"tls=true", "tls=true&tls_server_name=127.0.0.2&tls_ca=" + ca, "ssl-mode=VERIFY_CA&ssl-ca=" + otherCA} {
		wantError(t, ping(t, url+params), holdfast.ErrRefused, "certificate")
	}
	wantError(t, ping(t, base+"?tls=false"), holdfast.ErrRefused, "TLS")
}

// The address moves to a replica that lacks the latest grant. The old primary stays up.
func TestAsynchronousFailover(t *testing.T) {
	t.Parallel()
	s := mysqltest.Start(t, mysqltest.Options{Binlog: true, Settings: []string{"binlog-format=MIXED"}})
	url, replica, link := s.URL(t), s.StartReplica(t), servertest.NewLink(t, s.Addr())
	admin := s.AdminURL() + mysqltest.Config(t, url).DBName
	f, onReplica := open(t, link.URL(url)), open(t, servertest.WithAddr(t, admin, replica.Addr()))
	kept := f.acquire("kept")
	f.release(f.acquire("a"))
	f.release(f.acquire("swept"))
	sweepAll(t, url, f)
	replica.CatchUp(t)
	if n := mysqltest.Exec(t, servertest.WithAddr(t, url, replica.Addr()), "SELECT COUNT(*) FROM holdfast_locks"+backendtest.LockRows); n != "1" {
		t.Errorf("the replica has %s rows, want 1", n)
	}
	open(t, admin).wantFinding("replication", driver.Warning)
	if !s.MariaDB() {
		f.wantFinding("replication", driver.Unchecked)
	}
	wantError(t, onReplica.try("a"), driver.ErrRefused, "read-only")
	_, err := onReplica.Get(t.Context(), "a")
	wantError(t, err, driver.ErrRefused, "read-only")
	replica.Exec(t, "SET GLOBAL read_only = OFF")
	onReplica.wantFinding("role", driver.Critical)

	replica.Link.DropReplies()
	lost := f.acquire("a")
	s.Exec(t, "SET GLOBAL read_only = ON")
	replica.Promote(t)
	link.Redirect(replica.Addr())
	wantError(t, f.renew(kept), driver.ErrTemporary, "read-only")
	check(t, f.renew(kept))
	wantError(t, f.renew(lost), driver.ErrGone, "")
	wantError(t, f.try("other"), driver.ErrTemporary, "failed over")
	_, err = f.Release(t.Context(), lost)
	check(t, err)
	time.Sleep(sqlstore.Pause)
	wantAbove(t, f.acquire("a").Token, lost.Token)
	onReplica.wantFinding("role", driver.Fine)

	s.Exec(t, "SET GLOBAL binlog_format = STATEMENT")
	open(t, url).wantFinding("binlog", driver.Warning)
}

// A waiter that polls must get a turn beside a client that locks in a tight loop.
func TestWaiterIsNotStarved(t *testing.T) {
	t.Parallel()
	db := mysqltest.Open(t, newURL(t))
	backendtest.WaiterGetsTurns(t, newClient(t, db), newClient(t, db))
}

func TestClosedConnectionFailsNoLaterCall(t *testing.T) {
	t.Parallel()
	for _, tls := range []bool{false, true} {
		s := mysqltest.Start(t, mysqltest.Options{TLS: tls})
		f, admin := open(t, s.URL(t)), mysqltest.Open(t, s.AdminURL())
		kill := func() {
			testutil.Eventually(t, "the sessions end", func() bool {
				id := s.Exec(t, "SELECT id FROM information_schema.processlist WHERE user = 'app' LIMIT 1")
				_, _ = admin.Exec("KILL 0" + id) // It may have ended by now.
				return id == ""
			})
		}
		for _, closeAll := range []func(){kill, kill, s.Restart} {
			h := f.acquire("a")
			closeAll()
			f.release(h)
			closeAll()
		}
		f.acquire("a")
	}
}
