package postgresstore

import (
	"errors"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

func TestSimultaneousFirstUse(t *testing.T) {
	a, b := shared(t), shared(t)
	var results []<-chan error
	for _, p := range []place{a, b, a, b, a, b, a, b} { // The roles have different search paths.
		s := openURL(t, p.base+"&default_transaction_isolation=serializable&table="+a.role)
		check(t, s.Ping(t.Context()))
		results = append(results, async(func() error { return s.try("a") }))
	}
	granted, busy := 0, 0
	for _, result := range results {
		switch err := testutil.Receive(t, "a reply", result); {
		case err == nil:
			granted++
		case errors.As(err, new(*driver.Busy)):
			busy++
		default:
			wantError(t, err, driver.ErrRefused, "not on this connection's search path")
		}
	}
	if granted != 1 || busy != 3 {
		t.Errorf("%d were granted and %d busy, want 1 and 3", granted, busy)
	}
}

func TestSearchPaths(t *testing.T) {
	a, b := shared(t), shared(t)
	admin := pgtest.Shared(t).AdminURL() + "&table=" + a.role
	openURL(t, a.base+"&table="+a.role).acquire("a")
	for _, param := range []string{"&schema=", "&search_path=public,", "&options=-c%20search_path%3D"} {
		openURL(t, admin+param+a.role).busy("a")
		wantError(t, openURL(t, admin+param+b.role).try("a"), driver.ErrRefused, "table=SCHEMA.")
	}
	late := &backend{database: borrowPool(b.pool()), table: table{name: a.role}}
	wantError(t, late.Create(t.Context(), false), driver.ErrRefused, "another client has created")

	openURL(t, b.base+"&table="+b.role+"."+a.role).acquire("a")
	wantError(t, openURL(t, admin+"&search_path="+a.role+","+b.role).try("a"), driver.ErrRefused, "both have a table")
	wantFindings(t, openURL(t, a.base+"&table="+a.role), driver.Warning, "search-path")
}

func TestUserWithoutDDLRights(t *testing.T) {
	p, server := shared(t), pgtest.Shared(t)
	schema := quote(p.role + `"; $$'`)
	server.Exec(t, "CREATE SCHEMA "+schema)
	url := p.base + "&table=" + p.role + "%22%3B%20%24%24%27.locks"
	s := openURL(t, url)
	wantFindings(t, openURL(t, p.base+"&table="+p.role), driver.Fine, "probe")
	wantFindings(t, s, driver.Critical, "probe")
	wantError(t, s.try("a"), driver.ErrRefused, "holdfast init --print")
	script, err := Schema(url)
	check(t, err)
	server.Exec(t, script)
	server.Exec(t, "TRUNCATE "+schema+".locks_meta")
	wantFindings(t, s, driver.Fine, "probe")
	check(t, s.Init(t.Context(), driver.InitOptions{}))
	s.release(s.acquire("a"))
	wantFindings(t, s, driver.Fine, "schema", "cleanup", "logging", "role", "replication", "values")
	server.Exec(t, "REVOKE UPDATE ON "+schema+".locks_values FROM "+p.role)
	wantFindings(t, s, driver.Warning, "values")

	server.Exec(t, strings.ReplaceAll("ALTER TABLE @.locks SET UNLOGGED; REVOKE INSERT, DELETE ON @.locks FROM "+p.role, "@", schema))
	wantError(t, s.try("a"), driver.ErrRefused, "permission denied for table locks; have an administrator")
	wantFindings(t, s, driver.Warning, "cleanup", "logging", "durability")
}

func TestOtherTables(t *testing.T) {
	for change, want := range map[string]string{
		"UPDATE holdfast_locks_meta SET version = 3":                                          "schema version 3",
		"UPDATE holdfast_locks_meta SET version = 1; ALTER TABLE holdfast_locks DROP permits": "drop the tables holdfast_locks, holdfast_locks_meta,",
		"DROP TABLE holdfast_locks_meta; ALTER TABLE holdfast_locks DROP owner":               "another table name",
		"DROP TABLE holdfast_locks; ALTER TABLE holdfast_locks_meta DROP swept_at":            "another table name",
		"DROP TABLE holdfast_locks; UPDATE holdfast_locks_meta SET version = 3":               "schema version 3",
		"ALTER TABLE holdfast_locks ALTER expires_at TYPE timestamptz(0)":                     "does not have Holdfast's columns",
		"ALTER TABLE holdfast_locks DROP CONSTRAINT holdfast_locks_pkey":                      "another table name",
	} {
		p := shared(t)
		check(t, p.open().Init(t.Context(), driver.InitOptions{}))
		p.exec(change)
		wantError(t, p.open().try("a"), driver.ErrRefused, want)
	}
}

func TestMissingPartsAreRecreated(t *testing.T) {
	for _, change := range []string{"TRUNCATE @, @_meta", "TRUNCATE @_meta", "DROP TABLE @", "DROP TABLE @_meta"} {
		t.Run(change, func(t *testing.T) {
			p := shared(t)
			url, damage := p.base+"&table="+p.role, strings.ReplaceAll(change, "@", p.role)
			running := openURL(t, url)
			last := running.acquire("a")
			running.release(last)
			for _, s := range []store{running, openURL(t, url)} {
				p.exec(damage)
				if err := s.try("other"); lockerr.RecoveryOf(err) != nil { // A client that has used the table pauses.
					p.exec("UPDATE " + p.role + " SET granted_at = 'epoch' WHERE name = " + lifeName)
				}
				h := s.acquire("a")
				if h.Token <= last.Token {
					t.Errorf("token %d follows %d", h.Token, last.Token)
				}
				s.release(h)
				last = h
			}
			running.acquire("held")
			p.exec(damage)
			check(t, running.Init(t.Context(), driver.InitOptions{}))
			if strings.Count(change, "@") == strings.Count(change, "@_meta") {
				running.busy("held")
			}
		})
	}
}

// A running client locks without the meta row, but cannot clean up.
func TestSweepRecreatesMetaRow(t *testing.T) {
	p := shared(t)
	b := &backend{database: borrowPool(p.pool()), table: table{name: p.role}}
	check(t, b.Create(t.Context(), false))
	_, err := b.Check(t.Context())
	check(t, err)
	p.exec("TRUNCATE " + b.table.meta())
	_, err = b.Sweep(t.Context(), "")
	check(t, err)
	if got := p.exec("SELECT version FROM " + b.table.meta()); got != "2" {
		t.Errorf("the version is %q, want 2", got)
	}
}

func TestSchemaWithExistingTables(t *testing.T) {
	a, b := shared(t), shared(t)
	openURL(t, a.base+"&table="+a.role).acquire("a")
	a.exec("CREATE TABLE customers (name text)")
	run := func(table string) error {
		script, err := Schema(b.base + "&table=" + table)
		check(t, err)
		admin := place{TB: t, admin: pgtest.Shared(t).AdminURL()}
		_, err = admin.begin("ROLLBACK").Exec(t.Context(), script)
		return classify(err, true)
	}
	for range 2 {
		check(t, run(a.role+"."+a.role))
		check(t, run(b.role))
	}
	openURL(t, b.base+"&table="+a.role+"."+a.role).busy("a")
	wantError(t, run(a.role), driver.ErrRefused, "table=SCHEMA.")
	wantError(t, run(a.role+".customers"), driver.ErrRefused, "does not exist")
}

func TestOnlyLockingCreatesTables(t *testing.T) {
	p := shared(t)
	_, err := p.client().Diagnose(t.Context())
	check(t, err)
	s := p.open()
	_, err = s.Inspect(t.Context(), "")
	check(t, err)
	wantError(t, s.Break(t.Context(), "a", "o", 1, true), driver.ErrGone, "")
	if got := p.exec("SELECT count(*) FROM pg_tables WHERE schemaname = user"); got != "0" {
		t.Errorf("%s tables were created", got)
	}
}

func wantFindings(t *testing.T, s store, want driver.Severity, checks ...string) {
	t.Helper()
	found, err := s.Diagnose(t.Context())
	check(t, err)
	got := make(map[string]driver.Finding)
	for _, f := range found {
		got[f.Check] = f
	}
	for _, name := range checks {
		if got[name].Severity != want {
			t.Errorf("finding %s is %+v, want %v", name, got[name], want)
		}
	}
}
