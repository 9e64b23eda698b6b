package kubeconfig

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/usertext"
	"github.com/holdfast-go/holdfast/store/internal/httpcall"
)

// credentials are what a Config gives at one time.
type credentials struct {
	connection
	token   string
	expires time.Time // zero if unknown
}

// connection has the settings whose change needs new connections.
type connection struct {
	ca, cert, key     string // PEM
	serverName, proxy string
	insecure          bool
}

// reload reads the kubeconfig files again. It ignores a file that is being rewritten, and one
// that now describes another server, whose credentials this server must not see.
func (c *Config) reload() {
	if c.paths != nil {
		if e, err := c.selectEntry(); err == nil && (e.user.static() || e.user.Exec != nil) && e.cluster.Server == c.entry.cluster.Server {
			c.entry = e
		}
	}
}

// plugin returns the plugin to run, if any. As in kubectl, other credentials come first.
func (c *Config) plugin() *plugin {
	if u := c.entry.user; !u.static() {
		return u.Exec
	}
	return nil
}

// fetch reads the files that the entry names, and runs its plugin.
func (c *Config) fetch(ctx context.Context) (cr credentials, err error) {
	cl, u := c.entry.cluster, c.entry.user
	cr.proxy = cl.Proxy
	if strings.HasPrefix(c.Server, "http:") {
		return cr, nil // Credentials are never sent in the clear.
	}
	cr.serverName, cr.insecure, cr.token = cl.ServerName, cl.Insecure, u.Token
	var errs [4]error
	cr.ca, errs[0] = c.files.pem("certificate-authority", cl.CAFile, cl.CAData)
	cr.cert, errs[1] = c.files.pem("client-certificate", u.CertFile, u.CertData)
	cr.key, errs[2] = c.files.pem("client-key", u.KeyFile, u.KeyData)
	if u.TokenFile != "" {
		cr.token, errs[3] = c.files.read("tokenFile", u.TokenFile)
	}
	if err = cmp.Or(errs[:]...); err == nil && c.plugin() != nil {
		cl.Server = c.Server
		err = c.plugin().run(ctx, cl, &cr)
	}
	switch cr.token = usertext.Value(cr.token); {
	case err != nil:
	case cr.token == "" && u.TokenFile != "":
		err = lockerr.Invalid("the token file %q is empty; put a token in it", u.TokenFile)
	case strings.ContainsFunc(cr.token, func(r rune) bool { return r <= ' ' || r == 0x7f }):
		err = lockerr.Invalid("the token contains white space or a control character; give only the token, on one line")
	}
	return cr, err
}

func (c connection) transport() (*http.Transport, error) {
	config := &tls.Config{ServerName: c.serverName, InsecureSkipVerify: c.insecure}
	if c.ca != "" {
		if c.insecure {
			return nil, lockerr.Invalid("insecure-skip-tls-verify accepts any certificate, so certificate-authority has no effect; remove one from the kubeconfig")
		}
		if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM([]byte(c.ca)) {
			return nil, lockerr.Invalid("certificate-authority contains no certificate; specify the cluster's CA certificate in PEM format")
		}
	}
	if c.cert != "" || c.key != "" {
		pair, err := tls.X509KeyPair([]byte(c.cert), []byte(c.key))
		if err != nil {
			return nil, lockerr.Invalid("client-certificate with client-key: %w; specify a certificate and its unencrypted key in PEM format", err)
		}
		// Package tls would leave out a certificate of another CA, and the request would be anonymous.
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil }
	}
	t := httpcall.NewTransport(config)
	if c.proxy != "" {
		u, err := url.Parse(c.proxy)
		if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" && u.Scheme != "socks5" {
			return nil, lockerr.Invalid("proxy-url in the kubeconfig is malformed; use http://, https:// or socks5:// before HOST:PORT")
		}
		t.Proxy = http.ProxyURL(u)
	}
	return t, nil
}
