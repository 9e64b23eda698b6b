package mysqlstore

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	sqldriver "database/sql/driver"
	"errors"
	"os"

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
}

func newConnector(cfg *config) (c *connector, err error) {
	c = &connector{config: cfg}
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

func (c *connector) Connect(ctx context.Context) (conn sqldriver.Conn, err error) {
	if c.password == nil {
		return c.login(ctx, "")
	}
	for _, password := range c.password.Candidates() {
		if conn, err = c.login(ctx, password); err == nil {
			c.password.Accepted(password)
		}
		if errorNumber(err) != erAccessDenied {
			break
		}
	}
	return conn, err
}

func (c *connector) login(ctx context.Context, password string) (sqldriver.Conn, error) {
	// Not every caller has a deadline.
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	d := c.driver.Clone()
	d.Passwd, d.Logger = password, &mysql.NopLogger{}
	// The server does not notice that the client of a waiting statement has left.
	d.Params = map[string]string{"autocommit": "1", "innodb_lock_wait_timeout": "1", "lock_wait_timeout": "2"}
	d.ConnectionAttributes = "program_name:holdfast"
	d.TLS, d.AllowFallbackToPlaintext = c.tlsConfig(), c.tlsMode == tlsPreferred
	inner, err := mysql.NewConnector(d)
	if err != nil {
		return nil, notSentError{err}
	}
	conn, err := inner.Connect(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		err = lockerr.WithSetting(err, lockerr.RequestSetting)
	}
	if err != nil {
		return nil, notSentError{err}
	}
	return conn, nil
}

func (c *connector) tlsConfig() *tls.Config {
	if c.tls == nil {
		return nil
	}
	t := c.tls.Config()
	t.InsecureSkipVerify = t.InsecureSkipVerify || c.tlsMode != tlsVerifyIdentity
	if c.tlsMode == tlsVerifyCA { // The certificates that MySQL generates have no host name.
		t.VerifyConnection = func(s tls.ConnectionState) error {
			o := x509.VerifyOptions{Roots: t.RootCAs, Intermediates: x509.NewCertPool()}
			for _, cert := range s.PeerCertificates[1:] {
				o.Intermediates.AddCert(cert)
			}
			if _, err := s.PeerCertificates[0].Verify(o); err != nil {
				return &tls.CertificateVerificationError{UnverifiedCertificates: s.PeerCertificates, Err: err}
			}
			return nil
		}
	}
	return t
}
