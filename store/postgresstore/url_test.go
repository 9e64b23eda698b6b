package postgresstore

import (
	"database/sql"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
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
		" PostgreSQL://u:a#b+%40@[::1]:1/d?table=t\n":                                              `u:a#b+@ ::1:1 d map[] "t"`,
		"postgresql+psycopg2://u@/d?host=/a:b&table=t":                                             `u: /a:b:9 d map[] "t"`,
		"postgres://u@%2Fsock:1/d?table=S.t":                                                       `u: /sock:1 d map[] "S"."t"`,
		"postgres://:1/?user=a@b&table=t":                                                          `a@b: /env:1 envdb map[] "t"`,
		"postgres://u@127.0.0.1:1,127.0.0.1:2/d?search_path=%22$user%22,b&table=t":                 `u: 127.0.0.1:1 d map[search_path:"$user",b] "t"`,
		"postgres://u@/d?schema=s&pgbouncer=true&connection_limit=1&pool_max_conns=1":              `u: /env:9 d map[] "s"."holdfast_locks"`,
		"postgres://u@/d?max_conns=20&max_idle_conns=4&max_conn_lifetime=1h&max_conn_idle_time=1m": `u: /env:9 d map[] "holdfast_locks"`,
		"postgres://u@/d?gssencmode=disable&keepalives=1&table=t":                                  `u: /env:9 d map[] "t"`,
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
		"timeout=0s":                        "positive",
		"ssl=false&sslmode=require":         "both ssl and sslmode",
		"ssl=false&tls_insecure=true":       "only one kind",
		"ssl=" + secret:                     "use sslmode",
		"hostaddr=127.0.0.1":                "use host",
		"tls=true":                          "use sslmode",
		"requiressl=1":                      "use sslmode",
		"gssencmode=require":                "sslmode=verify-full",
		"ssl=1&sslmode=disable":             "both ssl and sslmode",
		"tls_insecure=true&sslmode=disable": "only one kind",
		"password_file=a b":                 "both",
		"sslmode=" + secret:                 "sslmode is invalid",
		"connect_timeout=" + secret:         "connect_timeout",
		"target_session_attrs=" + secret:    "target_session_attrs",
		"pool_max_conns=" + secret:          "pool_max_conns",
		"default_query_exec_mode=" + secret: "default_query_exec_mode",
		"sslrootcert=" + secret:             "sslrootcert: no such file",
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

func TestParametersOfOtherClients(t *testing.T) {
	meaning := func(query string) string {
		config, table, err := parseURL("postgres://u@127.0.0.1:1/d?" + query)
		if err != nil {
			t.Errorf("%s: %v", query, err)
			return ""
		}
		c := config.ConnConfig
		verifies := c.TLSConfig != nil && !c.TLSConfig.InsecureSkipVerify
		return fmt.Sprint(c.TLSConfig != nil, verifies, len(c.Fallbacks), c.ConnectTimeout, c.RuntimeParams, table)
	}
	for query, same := range map[string]string{
		"ssl=false&":             "sslmode=disable",
		"ssl=disable":            "sslmode=disable",
		"ssl=prefer":             "sslmode=prefer",
		"ssl=verify-full":        "sslmode=verify-full",
		"ssl=True":               "sslmode=verify-full",
		"ssl=true":               "sslmode=verify-full",
		"ssl=no-verify":          "sslmode=require",
		"sslmode=no-verify":      "sslmode=require",
		"ApplicationName=a%20b":  "application_name=a%20b",
		"connectTimeout=7":       "connect_timeout=7",
		"currentSchema=public,x": "search_path=public,x",
	} {
		if got, want := meaning(query), meaning(same); got != want {
			t.Errorf("%s means %s, want %s", query, got, want)
		}
	}
	config, _, err := parseURL("postgres://u@127.0.0.1:1/d?sslmode=verify-full&ssl=true")
	check(t, err)
	if config.ConnConfig.TLSConfig.InsecureSkipVerify {
		t.Error("ssl=true has turned verification off")
	}
}

// otherServer returns the URL of a server that sends only a greeting.
func otherServer(t *testing.T, greeting string) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	t.Cleanup(func() { l.Close() })
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			io.WriteString(c, greeting)
			io.Copy(io.Discard, c)
			c.Close()
		}
	}()
	return "postgres://u@" + l.Addr().String() + "/d"
}

func TestTimeoutParameter(t *testing.T) {
	c, err := Open(t.Context(), otherServer(t, "")+"?timeout=50ms", &holdfast.Options{NoPing: true})
	check(t, err)
	defer c.Close(t.Context())
	_, err = c.Mutex("a", nil).TryLock(t.Context())
	if err != nil && strings.Contains(err.Error(), "before its deadline") {
		// A stall has used up the timeout before the request was sent. A read has no such check.
		_, err = c.Holder(t.Context(), "a")
	}
	wantError(t, err, holdfast.ErrUnavailable, "within 50ms")
	openURL(t, shared(t).url()+"&timeout=1m").acquire("a")
}

// A MySQL greeting starts with its length, which pgx reads as a message type.
func TestMySQLPort(t *testing.T) {
	for _, length := range []string{"c", "d", "J", "Z", "n"} {
		url := otherServer(t, length+"\x00\x00\x00\x0a5.5.5-10.11.0-MariaDB\x00")
		_, err := Open(t.Context(), url, &holdfast.Options{Timeout: testutil.Timeout})
		wantError(t, err, holdfast.ErrUnavailable, "not PostgreSQL's protocol; check the port")
	}
}
