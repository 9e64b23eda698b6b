package pgtest

import (
	"context"
	"net/url"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// URL returns the URL of a new, ordinary role in the database postgres. The role owns
// an empty schema of the same name, which comes first in its search path. The URL
// always has a query, so a test can append "&name=value".
//
// The PostgreSQL store accepts lock tables in several schemas only if they are
// qualified, so append "&table=ROLE.holdfast_locks" or use DatabaseURL.
func (s *Server) URL(tb testing.TB) string {
	tb.Helper()
	role := s.newRole(tb)
	s.Exec(tb, "CREATE SCHEMA AUTHORIZATION "+role)
	return s.url(role, "postgres")
}

// DatabaseURL is like URL, but the role owns a new database of the same name. It is
// much slower.
func (s *Server) DatabaseURL(tb testing.TB) string {
	tb.Helper()
	role := s.newRole(tb)
	s.Exec(tb, "CREATE DATABASE "+role+" OWNER "+role)
	return s.url(role, role)
}

// AdminURL returns the URL of the superuser in the database postgres.
func (s *Server) AdminURL() string { return adminURL(s.Addr()) }

func adminURL(addr string) string { return "postgres://postgres@" + addr + "/postgres?sslmode=disable" }

func (s *Server) newRole(tb testing.TB) string {
	tb.Helper()
	role := servertest.Name()
	s.Exec(tb, "CREATE ROLE "+role+" LOGIN PASSWORD "+quote(s.opts.Password))
	return role
}

func (s *Server) url(role, database string) string {
	u := url.URL{Scheme: "postgres", User: url.User(role), Host: s.Addr(), Path: "/" + database}
	if s.opts.Password != "" {
		u.User = url.UserPassword(role, s.opts.Password)
	}
	q := url.Values{"sslmode": {"disable"}}
	if s.opts.TLS {
		q.Set("sslmode", "verify-full")
		q.Set("sslrootcert", s.CAFile())
	}
	if s.opts.ClientCert {
		q.Set("sslcert", s.CertFile())
		q.Set("sslkey", s.KeyFile())
	}
	u.RawQuery = q.Encode()
	return u.String()
}

// Exec calls [Exec] as the superuser.
func (s *Server) Exec(tb testing.TB, statements string) string {
	tb.Helper()
	return Exec(tb, s.AdminURL(), statements)
}

// Exec runs statements on a new connection. It returns the first value of the first
// row, or "" if there is none.
func Exec(tb testing.TB, url, statements string) string {
	tb.Helper()
	value, err := query(url, statements)
	if err != nil {
		tb.Fatalf("%s: %v", statements, err)
	}
	return value
}

func query(url, statements string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), testutil.Timeout)
	defer cancel()
	conn, err := pgconn.Connect(ctx, url)
	if err != nil {
		return "", err
	}
	defer conn.Close(ctx)
	results, err := conn.Exec(ctx, statements).ReadAll()
	for _, r := range results {
		if len(r.Rows) > 0 && len(r.Rows[0]) > 0 {
			return string(r.Rows[0][0]), err
		}
	}
	return "", err
}

func quote(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }
