//go:build linux || darwin || freebsd

package compat

import (
	"database/sql"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	_ "github.com/jackc/pgx/v5/stdlib"

	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

// sqlFormat is a PostgreSQL or MySQL database. Its fixture is a script with the release's
// definitions of the tables, and their rows.
type sqlFormat struct {
	db *sql.DB
	dialect
}

// A dialect has SQL in which COLUMN and MICROS are replaced.
type dialect struct {
	schema  string // the database's own schema
	literal string // the value of a column, as a literal
	shift   string // a later value for a column with a time
	finish  string // runs after the rows are inserted, unless it is empty
}

func startPostgres(t *testing.T) store {
	url := pgtest.Shared(t).DatabaseURL(t)
	db, err := sql.Open("pgx", url+"&bytea_output=escape&timezone=UTC")
	must(t, err)
	t.Cleanup(func() { db.Close() })
	return store{url: url + "&timeout=1m", base: tokenBase, fence: resource{"postgres", url}, format: sqlFormat{db, dialect{
		schema:  "current_schema()",
		literal: "quote_nullable(COLUMN)",
		shift:   "COLUMN + interval 'MICROS microseconds'",
		finish:  "SELECT setval(pg_get_serial_sequence('holdfast_locks_queue', 'arrival'), max(arrival)) FROM holdfast_locks_queue",
	}}}
}

func startMySQL(t *testing.T) store {
	url := mysqltest.Shared(t).URL(t)
	source := resource{"mysql", mysqltest.Config(t, url).FormatDSN()}
	return store{url: url + "?timeout=1m", base: tokenBase, fence: source, format: sqlFormat{mysqltest.Open(t, url), dialect{
		schema:  "database()",
		literal: "quote(COLUMN)",
		shift:   "COLUMN + if(COLUMN IN (0, 9223372036854775807), 0, MICROS)", // unset or never
	}}}
}

func (s sqlFormat) exec(t *testing.T, format string, args ...any) {
	t.Helper()
	_, err := s.db.Exec(fmt.Sprintf(format, args...))
	must(t, err)
}

// column returns the only column of a query's result.
func (s sqlFormat) column(t *testing.T, format string, args ...any) (values []string) {
	t.Helper()
	rows, err := s.db.Query(fmt.Sprintf(format, args...))
	must(t, err)
	defer rows.Close()
	for rows.Next() {
		var v string
		must(t, rows.Scan(&v))
		values = append(values, v)
	}
	must(t, rows.Err())
	return values
}

func (s sqlFormat) tables(t *testing.T) []string {
	return s.column(t, "SELECT table_name FROM information_schema.tables WHERE table_schema = %s ORDER BY 1", s.schema)
}

func (s sqlFormat) columns(t *testing.T, table string) []string {
	return s.column(t, `SELECT column_name FROM information_schema.columns
		WHERE table_schema = %s AND table_name = '%s' ORDER BY ordinal_position`, s.schema, table)
}

// raiseFloor leaves no row, as after a cleanup.
func (s sqlFormat) raiseFloor(t *testing.T) {
	s.exec(t, "DELETE FROM holdfast_locks")
	s.exec(t, "UPDATE holdfast_locks_meta SET token_floor = %d", tokenBase)
}

func (s sqlFormat) raiseCounter(t *testing.T, name string, token int64) {
	s.exec(t, "UPDATE holdfast_locks SET token = %d WHERE name = '%s'", token, name)
}

func (s sqlFormat) dump(t *testing.T, f *fixture) {
	statements := regexp.MustCompile(`(?ms)^CREATE .*?;$|^DO '.*?^END';$`).FindAllString(f.schema, -1)
	for _, table := range s.tables(t) {
		columns := s.columns(t, table)
		var literals []string
		for _, column := range columns {
			literals = append(literals, strings.ReplaceAll(s.literal, "COLUMN", column))
		}
		insert := fmt.Sprintf("INSERT INTO %s (%s)", table, strings.Join(columns, ", "))
		if strings.Contains(s.finish, table+"'") { // it has an identity column
			insert += " OVERRIDING SYSTEM VALUE"
		}
		rows := s.column(t, "SELECT concat_ws(', ', %s) FROM %s ORDER BY 1", strings.Join(literals, ", "), table)
		statements = append(statements, insert+" VALUES\n("+strings.Join(rows, "),\n(")+");")
	}
	if s.finish != "" {
		statements = append(statements, s.finish+";")
	}
	must(t, os.WriteFile(f.path+".sql", []byte(strings.Join(statements, "\n\n")+"\n"), 0o644))
}

func (s sqlFormat) restore(t *testing.T, f fixture) {
	for statement := range strings.SplitSeq(readFile(t, f.path+".sql"), ";\n\n") {
		s.exec(t, "%s", statement)
	}
	micros := f.age().Microseconds()
	for _, table := range s.tables(t) {
		for _, column := range s.columns(t, table) {
			if strings.HasSuffix(column, "_at") {
				s.postpone(t, table, column, "TRUE", micros)
			}
		}
	}
}

// The tickets would expire in four seconds, and the records of waits in thirty.
func (s sqlFormat) resume(t *testing.T, _ fixture) {
	s.postpone(t, "holdfast_locks_queue", "expires_at", "TRUE", ticketLife.Microseconds())
	for _, column := range []string{"written_at", "expires_at"} {
		s.postpone(t, "holdfast_locks_values", column, "name LIKE '"+waitsPrefix+"%'", ticketLife.Microseconds())
	}
}

func (s sqlFormat) postpone(t *testing.T, table, column, where string, micros int64) {
	s.exec(t, "UPDATE %s SET %s = %s WHERE %s", table, column, strings.NewReplacer("COLUMN", column, "MICROS", fmt.Sprint(micros)).Replace(s.shift), where)
}
