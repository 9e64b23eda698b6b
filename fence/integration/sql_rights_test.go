package integration_test

import (
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/holdfast-go/holdfast/fence/pgxfence"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

func TestNewTableIsClosedToTheRolesThatAnybodyCanUse(t *testing.T) {
	s := pgtest.Start(t, pgtest.Options{}) // Roles belong to the whole server.
	s.Exec(t, "CREATE ROLE anon; CREATE ROLE authenticated; CREATE ROLE colleague")
	url := s.URL(t)
	d := openPostgres(t, url)
	must(d.Exec("ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO PUBLIC, anon, authenticated, colleague"))
	users := func(table string) string {
		return pgtest.Exec(t, url, `SELECT string_agg(role, ' ') FROM unnest(ARRAY['anon', 'authenticated', 'colleague']) role
			WHERE has_table_privilege(role, '`+table+`', 'SELECT, INSERT, UPDATE, DELETE, TRUNCATE')`)
	}

	want(t, pass(d.guard(t, nil), token(1)), nil)
	equal(t, "the users of the guard's table", users("holdfast_fence"), "colleague")

	pool := must(pgxpool.New(t.Context(), url))
	defer pool.Close()
	must(pgxfence.New(t.Context(), pool, &pgxfence.Options{Table: "of_pgx"}))
	equal(t, "the users of pgx's table", users("of_pgx"), "colleague")
}
