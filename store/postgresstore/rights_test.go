package postgresstore

import (
	"strings"
	"testing"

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
	})
}
