package postgresstore

import (
	"context"
	"crypto/tls"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/jackc/pgpassfile"
	"github.com/jackc/pgservicefile"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/urlfile"
)

// useSSLFiles makes each connection use the current content of sslrootcert, sslcert and sslkey.
func (s settings) useSSLFiles(config *pgxpool.Config) error {
	params := urlfile.TLSParams{CA: s["sslrootcert"], Cert: s["sslcert"], Key: s["sslkey"], Passphrase: s["sslpassword"].Value}
	if params.CA.Value == "system" {
		params.CA = storeurl.Param{}
	}
	if s["sslcertmode"].Value == "disable" {
		params.Cert, params.Key = storeurl.Param{}, storeurl.Param{}
	}
	switch attempts, _ := tlsAttempts(config.ConnConfig); {
	case len(attempts) == 0, params.CA.Value+params.Cert.Value+params.Key.Value == "":
		return nil
	case (params.Cert.Value == "") != (params.Key.Value == ""):
		return lockerr.Invalid("sslcert and sslkey must be set together; they may be the same file")
	}
	files, err := urlfile.OpenTLS(params)
	if err != nil {
		return err
	}
	config.BeforeConnect = func(_ context.Context, c *pgx.ConnConfig) error {
		current := files.Config()
		attempts, required := tlsAttempts(c)
		for _, t := range attempts {
			t.Certificates = current.Certificates
			if current.RootCAs == nil {
				continue
			}
			t.RootCAs = current.RootCAs
			if required && t.InsecureSkipVerify { // With a root certificate, require means verify-ca.
				t.VerifyPeerCertificate, t.VerifyConnection = nil, urlfile.VerifyChain(t.RootCAs)
			}
		}
		return nil
	}
	return config.BeforeConnect(context.Background(), config.ConnConfig)
}

// connectAttempts returns each host and form of transport that pgx tries, in that order.
func connectAttempts(c *pgx.ConnConfig) []*pgconn.FallbackConfig {
	return append([]*pgconn.FallbackConfig{{Host: c.Host, Port: c.Port, TLSConfig: c.TLSConfig}}, c.Fallbacks...)
}

// tlsAttempts returns the configurations of all attempts to connect with TLS, and whether
// only Unix sockets are tried without it.
func tlsAttempts(c *pgx.ConnConfig) (attempts []*tls.Config, required bool) {
	required = true
	for _, f := range connectAttempts(c) {
		if f.TLSConfig != nil {
			attempts = append(attempts, f.TLSConfig)
		} else if !isSocket(f.Host) {
			required = false
		}
	}
	return attempts, required
}

func isSocket(host string) bool {
	network, _ := pgconn.NetworkAddress(host, 0)
	return network == "unix"
}

// password returns the password from the service file, PGPASSWORD or the password file, or nil
// if there is none. The server may need none, so only its refusal says where the
// password was looked for.
func (s settings) password(c *pgx.ConnConfig) *urlfile.Password {
	switch _, set := s["password"]; {
	case c.Password != "" && set:
		return s.servicePassword()
	case c.Password != "":
		return urlfile.EnvPassword(os.Getenv("PGPASSWORD"))
	}
	host := c.Host
	if isSocket(host) {
		host = "localhost"
	}
	find := func(content string) string {
		file, _ := pgpassfile.ParsePassfile(strings.NewReader(content)) // It returns the lines before an overlong one.
		return file.FindPassword(host, strconv.Itoa(int(c.Port)), c.Database, c.User)
	}
	password, text, err := urlfile.PasswordIn(s["passfile"], find)
	if password != nil {
		c.Password = password.Candidates()[0]
		return password
	}
	cause := "no line for this host, port, database and user"
	if err != nil {
		cause = err.Error()
	}
	onError := c.OnPgError
	c.OnPgError = func(conn *pgconn.PgConn, e *pgconn.PgError) bool {
		if wrongPassword(e) {
			e.Message += fmt.Sprintf(": no password was found in the URL, %s, PGPASSWORD or %s (%s)", passwordEnv, text.Name, cause)
		}
		return onError(conn, e)
	}
	return nil
}

func (s settings) servicePassword() *urlfile.Password {
	password, _, _ := urlfile.PasswordIn(s["servicefile"], func(content string) string {
		if file, err := pgservicefile.ParseServicefile(strings.NewReader(content)); err == nil {
			if service, err := file.GetService(s["service"].Value); err == nil {
				return service.Settings["password"]
			}
		}
		return ""
	})
	return password
}
