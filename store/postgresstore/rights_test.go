package postgresstore

import (
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

// openRights lists the rights of the roles that anybody can use on the user's tables and sequences.
const openRights = `SELECT string_agg(DISTINCT relname, ' ') FROM pg_class, aclexplode(relacl)
	WHERE relnamespace = current_schema()::regnamespace AND (grantee = 0 OR pg_get_userbyid(grantee) IN ('anon', 'authenticated'))`

func (p place) wantOpen(want string) {
	p.Helper()
	if got := p.exec(openRights); got != want {
		p.Errorf("anybody has rights on %q, want %q", got, want)
	}
}

func TestTablesAreClosedToTheRolesThatAnybodyCanUse(t *testing.T) {
	t.Parallel()
	server := pgtest.Start(t, pgtest.Options{}) // Roles belong to the whole server.
	server.Exec(t, "CREATE ROLE anon; CREATE ROLE authenticated LOGIN; CREATE ROLE colleague LOGIN")
	const everybody = " TO PUBLIC, anon, authenticated, colleague;"
	// supabase returns a place in which new tables are open by default.
	supabase := func(t *testing.T) place {
		p := newPlace(t, server)
		p.exec("GRANT ALL ON SCHEMA " + p.role + everybody +
			"ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES" + everybody +
			"ALTER DEFAULT PRIVILEGES GRANT ALL ON SEQUENCES" + everybody)
		return p
	}
	as := func(p place, role string) place {
		p.base = strings.Replace(p.base, p.role, role, 1)
		return p
	}
	// opened returns a place with the open tables of an earlier release.
	opened := func(t *testing.T) place {
		p := supabase(t)
		p.exec(table{name: "holdfast_locks", schema: p.role}.ddl())
		return p
	}

	t.Run("first lock", func(t *testing.T) {
		forEachOpener(t, func(t *testing.T, open func(place) store) {
			p := supabase(t)
			p.exec("CREATE TABLE orders ()")
			open(p).acquire("reset:alice@example.com")
			p.wantOpen("orders")
			as(p, "colleague").open().busy("reset:alice@example.com")
			wantError(t, as(p, "authenticated").open().try("a"), driver.ErrRefused, "holdfast init --print")
		})
	})
	t.Run("missing table", func(t *testing.T) {
		p := supabase(t)
		s := p.open()
		s.acquire("a")
		p.exec("DROP TABLE holdfast_locks_queue; GRANT SELECT ON holdfast_locks TO authenticated")
		check(t, backendtest.TryFair(t, s, "b"))
		p.wantOpen("holdfast_locks")
	})
	t.Run("first contact of the owner", func(t *testing.T) {
		forEachOpener(t, func(t *testing.T, open func(place) store) {
			p := opened(t)
			p.exec("REVOKE ALL ON ALL TABLES IN SCHEMA " + p.role + " FROM PUBLIC; REVOKE ALL ON ALL SEQUENCES IN SCHEMA " + p.role + " FROM PUBLIC")
			p.exec("CREATE TABLE orders (); REVOKE TRUNCATE ON holdfast_locks FROM anon")
			before := p.exec(openRights)
			program := as(p, "authenticated").open()
			program.acquire("a")
			as(p, "colleague").open().acquire("b")
			p.wantOpen(before)

			open(p).acquire("c")
			p.wantOpen("orders")
			as(p, "colleague").open().busy("c")
			wantError(t, program.try("d"), driver.ErrRefused, "holdfast init --print")

			// The error's remedy outlasts the owner's next start.
			script, err := Schema(as(p, "authenticated").url())
			check(t, err)
			p.exec(script)
			open(p).acquire("e")
			check(t, backendtest.TryFair(t, program, "d"))
		})
	})
	t.Run("first contact leaves PUBLIC", func(t *testing.T) {
		p := opened(t)
		before := p.exec(openRights)
		p.open().acquire("a")
		p.wantOpen(before)
	})
	t.Run("first contact during a migration", func(t *testing.T) {
		p := opened(t)
		migration, err := pgx.Connect(t.Context(), p.base)
		check(t, err)
		defer migration.Close(t.Context())
		_, err = migration.Exec(t.Context(), "BEGIN; GRANT SELECT ON holdfast_locks TO colleague")
		check(t, err)
		p.open().acquire("a")
	})
	t.Run("init", func(t *testing.T) {
		p := opened(t)
		s := p.open()
		h := s.acquire("a")
		wantError(t, as(p, "colleague").open().Init(t.Context(), driver.InitOptions{}), driver.ErrRefused, "holdfast init --print")
		check(t, s.Init(t.Context(), driver.InitOptions{}))
		p.wantOpen("")
		s.release(h)
		check(t, as(p, "colleague").open().Init(t.Context(), driver.InitOptions{}))
	})
	t.Run("row-level security", func(t *testing.T) {
		p := supabase(t)
		p.open().acquire("a")
		p.exec("ALTER TABLE holdfast_locks_queue ENABLE ROW LEVEL SECURITY; GRANT SELECT, DELETE ON holdfast_locks_queue TO anon")
		check(t, as(p, "colleague").open().Init(t.Context(), driver.InitOptions{}))
	})
	t.Run("script", func(t *testing.T) {
		for _, p := range []place{supabase(t), opened(t)} {
			script, err := Schema(p.url())
			check(t, err)
			p.exec(script)
			p.wantOpen("")
			p.open().acquire("a")
		}
	})
	t.Run("program that locks as such a role", func(t *testing.T) {
		p := supabase(t)
		program := as(p, "authenticated")
		script, err := Schema(program.url())
		check(t, err)
		p.exec(script)
		check(t, program.open().Init(t.Context(), driver.InitOptions{}))
		check(t, backendtest.TryFair(t, program.open(), "a"))

		creator := as(supabase(t), "authenticated")
		check(t, backendtest.TryFair(t, creator.open(), "a"))
		check(t, backendtest.TryFair(t, creator.open(), "b"))
	})
}
