package postgresstore

import (
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

// newSite returns tables whose user has only the rights from holdfast init --print, and its place.
func newSite(t *testing.T) (backendtest.Site, place) {
	p := shared(t)
	user := p.role + "_user"
	pgtest.Shared(t).Exec(t, "CREATE ROLE "+user+" LOGIN")
	p.base = strings.Replace(p.base, p.role, user, 1)
	script, err := Schema(p.url())
	check(t, err)
	pgtest.Shared(t).Exec(t, script+"GRANT ALL ON ALL TABLES IN SCHEMA "+p.role+" TO "+p.role)
	return backendtest.Site{
		Open: p.client, Exec: func(statements string) { p.exec(statements) },
		Foreign: "owner = 'other', client = 'other'", Soon: "now() + interval '2.5 s'",
	}, p
}

func TestFailoverAdmitsNoSecondHolder(t *testing.T) {
	t.Parallel()
	backendtest.Failovers(t, func(t *testing.T) backendtest.Site {
		s, _ := newSite(t)
		return s
	})
}

// hosts returns p with several hosts in its URL.
func (p place) hosts(addrs ...string) place {
	p = p.via(addrs[0])
	p.base = strings.Replace(p.base, addrs[0], strings.Join(addrs, ","), 1)
	return p
}

// denyWALFunctions makes a server like Aurora.
func denyWALFunctions(t *testing.T, s *pgtest.Server) {
	s.Exec(t, "REVOKE EXECUTE ON FUNCTION pg_walfile_name, pg_current_wal_lsn, pg_last_wal_replay_lsn FROM PUBLIC")
}

func TestOldPrimaryThatComesBackIsNotUsed(t *testing.T) {
	t.Parallel()
	old := pgtest.Start(t, pgtest.Options{})
	p, unused := newPlace(t, old), newPlace(t, old)
	check(t, p.open().Init(t.Context(), driver.InitOptions{}))
	successor := old.StartReplica(t)
	old.Stop()
	successor.Promote(t)
	silent := servertest.NewLink(t, old.Addr())
	silent.DropRequests()
	hosts := []string{old.Addr(), successor.Addr(), silent.Addr()}
	l, err := p.hosts(hosts...).client().Mutex("b", nil).TryLock(t.Context())
	check(t, err)
	defer l.Unlock()

	old.Restart()
	if holders, err := p.hosts(hosts...).client().HoldersOf(t.Context(), "b"); len(holders) != 1 {
		t.Errorf("a client that only reads finds %+v, %v", holders, err)
	}
	p.hosts(hosts...).open().busy("b")
	wantFindings(t, p.hosts(successor.Addr(), old.Addr()).open(), driver.Critical, "hosts")
	unused.hosts(hosts...).open().acquire("a")
	if n := unused.exec("SELECT count(*) FROM pg_tables WHERE schemaname = current_schema"); n != "0" {
		t.Errorf("the old primary has got %s tables", n)
	}
	wantError(t, openers["pgxpool"](p.hosts(hosts...)).try("b"), driver.ErrRefused, "old primary")
	denyWALFunctions(t, old)
	wantError(t, p.hosts(hosts...).open().try("b"), driver.ErrRefused, "two servers accept writes")
}

func TestSeveralAddressesOfOneServerAreFine(t *testing.T) {
	p, addr := shared(t), pgtest.Shared(t).Addr()
	other := servertest.NewLink(t, addr)
	p.hosts(addr, other.Addr()).open().acquire("a")
	other.ClearHistory()
	p.hosts(addr, other.Addr()).open().acquire("b")
	if sent := other.Requests(""); len(sent) > 0 {
		t.Errorf("a client of a healthy server has sent %q to another host", sent)
	}
}
