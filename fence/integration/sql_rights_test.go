package integration_test

import (
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/fence/pgxfence"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

func TestTableIsClosedToTheRolesThatAnybodyCanUse(t *testing.T) {
	s := pgtest.Start(t, pgtest.Options{}) // Roles belong to the whole server.
	s.Exec(t, "CREATE ROLE anon; CREATE ROLE authenticated LOGIN; CREATE ROLE colleague LOGIN")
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

	must(d.Exec(must(fence.Schema(fence.Postgres, "migrated"))))
	equal(t, "the users of a migration's table", users("migrated"), "colleague")

	// The table is open, as a plain CREATE TABLE leaves it.
	owner := pool.Config().ConnConfig.User
	must(d.Exec("GRANT USAGE ON SCHEMA " + owner + " TO PUBLIC; GRANT ALL ON migrated TO anon, authenticated"))
	o := &fence.SQLOptions{Table: owner + ".migrated"}
	as := func(role string) database { return openPostgres(t, strings.Replace(url, owner, role, 1)) }
	program := as("authenticated").guard(t, o)
	want(t, pass(as("colleague").guard(t, o), token(1)), nil)
	equal(t, "the users after the guards of other roles", users("migrated"), "anon authenticated colleague")
	d.guard(t, o)
	equal(t, "the users after the owner's guard", users("migrated"), "colleague")
	wantText(t, pass(program, token(2)), "permission denied")

	// The manual's grant outlasts the owner's next start.
	must(d.Exec("GRANT SELECT, INSERT, UPDATE ON migrated TO authenticated"))
	d.guard(t, o)
	want(t, pass(program, token(2)), nil)
}
