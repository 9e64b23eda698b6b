package postgresstore

import (
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-go/holdfast"
)

func TestParseURL(t *testing.T) {
	passfile := filepath.Join(t.TempDir(), "pgpass")
	check(t, os.WriteFile(passfile, []byte("*:*:*:env:filed\n"), 0o600))
	for name, value := range map[string]string{
		"PGHOST": "/env", "PGPORT": "9", "PGUSER": "env", "PGDATABASE": "envdb", "PGPASSFILE": passfile, "PGPASSWORD": "", "PGTZ": "", "PGOPTIONS": "",
	} {
		t.Setenv(name, value)
	}
	for url, want := range map[string]string{
		"postgres://": `env:filed /env:9 envdb map[] "holdfast_locks"`,
		" PostgreSQL://u:a#b+%40@[::1]:1/d?table=t\n":                                 `u:a#b+@ ::1:1 d map[] "t"`,
		"postgresql+psycopg2://u@/d?host=/a:b&table=t":                                `u: /a:b:9 d map[] "t"`,
		"postgres://u@%2Fsock:1/d?table=S.t":                                          `u: /sock:1 d map[] "S"."t"`,
		"postgres://:1/?user=a@b&table=t":                                             `a@b: /env:1 envdb map[] "t"`,
		"postgres://u@127.0.0.1:1,127.0.0.1:2/d?search_path=%22$user%22,b&table=t":    `u: 127.0.0.1:1 d map[search_path:"$user",b] "t"`,
		"postgres://u@/d?schema=s&pgbouncer=true&connection_limit=1&pool_max_conns=1": `u: /env:9 d map[] "s"."holdfast_locks"`,
		"postgres://u@/d?gssencmode=disable&keepalives=1&table=t":                     `u: /env:9 d map[] "t"`,
	} {
		config, table, err := parseURL(url)
		if err != nil {
			t.Errorf("%q: %v", url, err)
			continue
		}
		c := config.ConnConfig
		delete(c.RuntimeParams, "application_name")
		if got := fmt.Sprintf("%s:%s %s:%d %s %v %s", c.User, c.Password, c.Host, c.Port, c.Database, c.RuntimeParams, table.locks()); got != want {
			t.Errorf("%q means %s, want %s", url, got, want)
		}
	}
}

func TestInvalidURL(t *testing.T) {
	for query, want := range map[string]string{
		"table=Locks":                       "lowercase",
		"table=":                            "empty",
		"table=.t":                          "schema name",
		"table=a&table=b":                   "repeated",
		"schema=$SCHEMA":                    "unexpanded",
		"tls=true":                          "use sslmode",
		"tls_insecure=true&sslmode=disable": "only one kind",
		"password_file=f":                   "both",
		"sslmode=" + secret:                 "sslmode is invalid",
		"connect_timeout=" + secret:         "connect_timeout",
		"target_session_attrs=" + secret:    "target_session_attrs",
		"pool_max_conns=" + secret:          "pool_max_conns",
		"default_query_exec_mode=" + secret: "default_query_exec_mode",
		"sslrootcert=" + secret:             "CA file",
		secret:                              "URL",
	} {
		_, err := Schema("postgres://u:" + secret + "@127.0.0.1:1/d?" + query)
		wantError(t, err, holdfast.ErrInvalid, want)
	}
	_, err := Schema("postgres://u:1/" + secret + "@127.0.0.1:1/d")
	wantError(t, err, holdfast.ErrInvalid, "%2F")
	_, err = New((*sql.DB)(nil), nil)
	wantError(t, err, holdfast.ErrInvalid, "nil")
}
