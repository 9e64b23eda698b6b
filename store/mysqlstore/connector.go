package mysqlstore

import (
	"context"
	"crypto/tls"
	sqldriver "database/sql/driver"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/go-sql-driver/mysql"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/urlfile"
)

// A connector opens the connections for a URL, each with the current content of the
// password and TLS files.
type connector struct {
	*config
	password *urlfile.Password // nil if there is none
	tls      *urlfile.TLS      // nil without TLS

	nodeQuery string       // node.sql
	cluster   *atomic.Bool // gets the result of hasSeveralPrimaries
	lookup    func(ctx context.Context, host string) ([]string, error)
	first     atomic.Pointer[string] // the address after the latest that failed
}

func newConnector(cfg *config) (c *connector, err error) {
	c = &connector{config: cfg, cluster: new(atomic.Bool), lookup: net.DefaultResolver.LookupHost}
	switch {
	case cfg.driver.User == "":
		err = lockerr.Invalid("the URL has no user, and %s is empty; use the form %s", userEnv, urlForm)
	case cfg.passwordFile.Value != "":
		c.password, err = urlfile.OpenPassword(cfg.passwordFile)
	case cfg.driver.Passwd != "":
		c.password = urlfile.ExactPassword(cfg.driver.Passwd)
	default:
		c.password = urlfile.EnvPassword(os.Getenv(passwordEnv))
	}
	if err == nil && cfg.tlsMode != tlsDisabled {
		c.tls, err = urlfile.OpenTLS(cfg.tlsParams)
	}
	return c, err
}

func (c *connector) Driver() sqldriver.Driver { return &mysql.MySQLDriver{} }

// Connect tries each address of the host until one accepts writes. If none does, it returns a
// connection to the last read-only server, which can still be inspected.
func (c *connector) Connect(ctx context.Context) (readOnly sqldriver.Conn, err error) {
	addrs, err := c.addresses(ctx)
	if err != nil {
		return nil, notSentError{err}
	}
	limit := lockerr.Request(c.timeout) // Not every caller has a deadline.
	if len(addrs) > 1 {
		limit = lockerr.Limit{Duration: c.timeout / 3 * 2, Setting: "for each address, two thirds of " + lockerr.RequestSetting}
	}
	for i, addr := range addrs {
		var conn sqldriver.Conn
		var writable bool
		conn, writable, err = c.connect(ctx, addr, limit)
		if err == nil && readOnly != nil {
			readOnly.Close()
		}
		if writable {
			return conn, nil
		}
		if err == nil {
			readOnly = conn
		}
		c.first.Store(&addrs[(i+1)%len(addrs)]) // The request may have no time left for it.
		if ctx.Err() != nil {
			break
		}
	}
	if readOnly != nil {
		return readOnly, nil
	}
	return nil, notSentError{err}
}

// addresses returns the addresses of the host in the order in which to try them.
func (c *connector) addresses(ctx context.Context) ([]string, error) {
	host, port, err := net.SplitHostPort(c.driver.Addr)
	if c.driver.Net != "tcp" || err != nil {
		return []string{c.driver.Addr}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	addrs, err := c.lookup(ctx, host)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
	}
	for i, ip := range addrs {
		addrs[i] = net.JoinHostPort(ip, port)
	}
	if first := c.first.Load(); first != nil {
		i := max(slices.Index(addrs, *first), 0)
		addrs = slices.Concat(addrs[i:], addrs[:i])
	}
	return addrs, nil
}

// connect logs in to one address and sets up the session.
func (c *connector) connect(ctx context.Context, addr string, limit lockerr.Limit) (conn sqldriver.Conn, writable bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, lockerr.StepLimit(ctx, limit.Duration))
	defer cancel()
	if conn, err = c.loginWithAnyPassword(ctx, addr); err == nil {
		if writable, err = c.setUp(ctx, conn); err != nil {
			conn.Close()
		}
	}
	if errors.Is(err, context.DeadlineExceeded) {
		err = lockerr.WithSetting(err, limit.Setting)
	}
	return conn, writable && err == nil, err
}

// setUp makes the reads of a new connection current, and reports whether it accepts writes.
func (c *connector) setUp(ctx context.Context, conn sqldriver.Conn) (writable bool, err error) {
	rows, err := conn.(sqldriver.QueryerContext).QueryContext(ctx, c.nodeQuery, nil)
	if err != nil {
		return false, err
	}
	v, row := make(variables), make([]sqldriver.Value, 2)
	for err = rows.Next(row); err == nil; err = rows.Next(row) {
		v[fmt.Sprintf("%s", row[0])] = fmt.Sprintf("%s", row[1])
	}
	if rows.Close(); err != io.EOF {
		return false, err
	}
	c.cluster.Store(v.hasSeveralPrimaries())
	if err = nil; v.lags() {
		_, err = conn.(sqldriver.ExecerContext).ExecContext(ctx, syncWait, nil)
	}
	return v["read_only"] == "OFF" && v["innodb_read_only"] == "OFF", err
}

func (c *connector) loginWithAnyPassword(ctx context.Context, addr string) (conn sqldriver.Conn, err error) {
	if c.password == nil {
		if conn, err = c.login(ctx, addr, ""); errorNumber(err) == erAccessDenied {
			err = fmt.Errorf("%w: no password was found in the URL or %s", err, passwordEnv)
		}
		return conn, err
	}
	for _, password := range c.password.Candidates() {
		if conn, err = c.login(ctx, addr, password); err == nil {
			c.password.Accepted(password)
		}
		if errorNumber(err) != erAccessDenied {
			break
		}
	}
	return conn, err
}

func (c *connector) login(ctx context.Context, addr, password string) (sqldriver.Conn, error) {
	conn, err := c.loginWithTLS(ctx, addr, password, c.tlsConfig())
	// Old servers offer only versions and ciphers that Go refuses. Whoever could fake that
	// failure could also hide the offer.
	if c.tlsMode == tlsUnset && isTLSFailure(err) {
		return c.loginWithTLS(ctx, addr, password, nil)
	}
	return conn, err
}

// isTLSFailure reads the text, because most errors of package tls have no type.
func isTLSFailure(err error) bool {
	return err != nil && errorNumber(err) == 0 && strings.Contains(err.Error(), "tls: ")
}

func (c *connector) loginWithTLS(ctx context.Context, addr, password string, t *tls.Config) (sqldriver.Conn, error) {
	d := c.driver.Clone()
	if c.table.database != "" { // The application's database may be dropped.
		d.DBName = ""
	}
	d.Passwd, d.Logger = password, &mysql.NopLogger{}
	// The server does not notice that the client of a waiting statement has left.
	d.Params = map[string]string{"autocommit": "1", "innodb_lock_wait_timeout": "1", "lock_wait_timeout": "2"}
	d.ConnectionAttributes = "program_name:holdfast"
	d.TLS, d.AllowFallbackToPlaintext = t, c.tlsMode < tlsRequired
	// The driver keeps the host's name for TLS.
	d.DialFunc = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, addr)
	}
	inner, err := mysql.NewConnector(d)
	if err != nil {
		return nil, err
	}
	return inner.Connect(ctx)
}

func (c *connector) tlsConfig() *tls.Config {
	if c.tls == nil {
		return nil
	}
	t := c.tls.Config()
	t.InsecureSkipVerify = t.InsecureSkipVerify || c.tlsMode != tlsVerifyIdentity
	if c.tlsMode == tlsVerifyCA { // The certificates that MySQL generates have no host name.
		t.VerifyConnection = urlfile.VerifyChain(t.RootCAs)
	}
	return t
}
