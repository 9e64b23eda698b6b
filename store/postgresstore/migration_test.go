package postgresstore

import (
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

func TestWaitersStayOutWhenTablesAreErased(t *testing.T) {
	const drop = "DROP TABLE @, @_meta, @_queue, @_shared, @_values;"
	for name, reset := range map[string]func(place) string{
		"dropped":  func(place) string { return drop },
		"emptied":  func(place) string { return "TRUNCATE @, @_queue, @_shared" },
		"replaced": func(p place) string { return drop + table{name: "holdfast_locks", schema: p.role}.ddl() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := shared(t)
			backendtest.ErasedTables(t, func() driver.Store { return p.open().Store }, func() {
				p.exec(strings.ReplaceAll(reset(p), "@", "holdfast_locks"))
			})
		})
	}
}

func TestCleanupLeavesPinnedRows(t *testing.T) {
	p := shared(t)
	backendtest.Pins(t, p.backend(), func() { p.exec("UPDATE holdfast_locks SET expires_at = 'epoch' WHERE token > 0") })
}

func TestErasedLatchDoesNotOpen(t *testing.T) {
	t.Parallel()
	p := shared(t)
	link := servertest.NewLink(t, pgtest.Shared(t).Addr())
	latch := p.via(link.Addr()).client().Latch("k", nil)
	_, err := latch.Set(t.Context(), 1)
	check(t, err)
	done := async(func() error { return latch.Wait(t.Context()) })
	link.WaitReply(t, "LISTEN")
	p.exec("DROP TABLE holdfast_locks_values")
	wantError(t, testutil.Receive(t, "the error", done), holdfast.ErrUnknown, "has lost the latch")
}

func TestSchemaIsCreatedUnlessItMayBeASlip(t *testing.T) {
	t.Parallel()
	url := pgtest.Shared(t).DatabaseURL(t)
	openURL(t, url+"&table=holdfast.locks").acquire("a")
	if n := pgtest.Exec(t, url, "SELECT count(*) FROM pg_tables WHERE schemaname = 'public'"); n != "0" {
		t.Errorf("the application's schema has %s tables", n)
	}
	s := openURL(t, url+"&table=holdfats.other")
	wantError(t, s.try("a"), driver.ErrRefused, `"holdfats" does not exist, and "holdfast" already has lock tables`)
	check(t, s.Init(t.Context(), driver.InitOptions{}))
	s.acquire("a")

	script, err := Schema(url + "&table=third.locks")
	check(t, err)
	pgtest.Exec(t, url, script)
	openURL(t, url+"&table=third.locks").acquire("a")
}

func TestDoctorNamesOtherWriters(t *testing.T) {
	p, other := shared(t), shared(t)
	s := p.open()
	check(t, s.Init(t.Context(), driver.InitOptions{}))
	p.exec("GRANT DELETE ON holdfast_locks_shared TO " + other.role + "; GRANT SELECT ON holdfast_locks TO PUBLIC")
	if f := s.finding("writers"); f.Severity != driver.Fine || !strings.HasSuffix(f.Found, ": "+other.role) {
		t.Errorf("the finding is %+v", f)
	}
	p.exec("GRANT UPDATE ON holdfast_locks TO PUBLIC")
	wantFindings(t, s, driver.Warning, "writers")
}

func (s store) finding(name string) driver.Finding {
	found, err := s.Diagnose(s.tb.Context())
	check(s.tb, err)
	for _, f := range found {
		if f.Check == name {
			return f
		}
	}
	return driver.Finding{}
}
