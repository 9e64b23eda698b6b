package mysqltest

import (
	"database/sql"
	"errors"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// createUser creates the user app, which has all rights in the databases of URL.
func (s *Server) createUser(tb testing.TB) {
	tb.Helper()
	require := "NONE"
	switch {
	case s.opts.ClientCert:
		require = "X509"
	case s.opts.TLS:
		require = "SSL"
	}
	password := strings.NewReplacer(`'`, `''`, `\`, `\\`).Replace(s.opts.Password)
	s.Exec(tb, "SET sql_mode = ''; CREATE USER app IDENTIFIED BY '"+password+"' REQUIRE "+require+"; GRANT ALL ON `t\\_%`.* TO app")
}

// URL returns the URL of a new, empty database for the user app, which has no global
// rights. The URL has a query only with Options.TLS.
func (s *Server) URL(tb testing.TB) string {
	tb.Helper()
	database := servertest.Name()
	s.Exec(tb, "CREATE DATABASE "+database)
	u := url.URL{Scheme: "mysql", User: url.User("app"), Host: s.Addr(), Path: "/" + database}
	if s.opts.Password != "" {
		u.User = url.UserPassword("app", s.opts.Password)
	}
	q := url.Values{}
	if s.opts.TLS {
		q.Set("tls", "true")
		q.Set("tls_ca", s.CAFile())
	}
	if s.opts.ClientCert {
		q.Set("tls_cert", s.CertFile())
		q.Set("tls_key", s.KeyFile())
	}
	u.RawQuery = q.Encode()
	return u.String()
}

// AdminURL returns the URL of root. It ends in a slash, to which a test can append a
// database.
func (s *Server) AdminURL() string { return adminURL(s.Addr()) }

func adminURL(addr string) string { return "mysql://root@" + addr + "/" }

// Exec calls [Exec] as root.
func (s *Server) Exec(tb testing.TB, statements string) string {
	tb.Helper()
	return Exec(tb, s.AdminURL(), statements)
}

// Exec runs statements on a new connection. It returns the first value of the first
// row, or "" if there is none.
func Exec(tb testing.TB, url, statements string) string {
	tb.Helper()
	row, err := query(url, statements)
	if err != nil {
		tb.Fatalf("%s: %v", statements, err)
	}
	if len(row) == 0 {
		return ""
	}
	return row[0].String
}

// Config returns the driver's configuration for a URL from this package.
func Config(tb testing.TB, url string) *mysql.Config {
	tb.Helper()
	config, err := parse(url)
	servertest.Check(tb, err)
	return config
}

// Open returns a pool for a URL from this package. It is closed when the test ends.
func Open(tb testing.TB, url string) *sql.DB {
	tb.Helper()
	connector, err := mysql.NewConnector(Config(tb, url))
	servertest.Check(tb, err)
	db := sql.OpenDB(connector)
	tb.Cleanup(func() { db.Close() })
	return db
}

func parse(rawURL string) (*mysql.Config, error) {
	u, err := url.Parse(rawURL)
	if err != nil {
		return nil, err
	}
	c := mysql.NewConfig()
	c.Net, c.Addr, c.DBName, c.User = "tcp", u.Host, strings.TrimPrefix(u.Path, "/"), u.User.Username()
	c.Passwd, _ = u.User.Password()
	c.Logger = &mysql.NopLogger{}
	if ca := u.Query().Get("tls_ca"); ca != "" {
		c.TLS, err = servertest.Certificates{Dir: filepath.Dir(ca)}.TLSConfig()
	}
	return c, err
}

// query runs statements and returns the first row, if any.
func query(url, statements string) (row []sql.NullString, err error) {
	config, err := parse(url)
	if err != nil {
		return nil, err
	}
	config.MultiStatements, config.ReadTimeout = true, testutil.Timeout
	connector, err := mysql.NewConnector(config)
	if err != nil {
		return nil, err
	}
	db := sql.OpenDB(connector)
	defer db.Close()
	rows, err := db.Query(statements)
	if err != nil {
		return nil, err
	}
	if columns, _ := rows.Columns(); rows.Next() {
		row = make([]sql.NullString, len(columns))
		targets := make([]any, len(row))
		for i := range row {
			targets[i] = &row[i]
		}
		err = rows.Scan(targets...)
	}
	return row, errors.Join(err, rows.Err(), rows.Close())
}
