package urlfile

import (
	"crypto/tls"
	"crypto/x509"
	"sync"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
)

// TLSParams holds the TLS parameters of a URL. Those that it omits are zero.
type TLSParams struct {
	CA, Cert, Key storeurl.Param
	ServerName    storeurl.Param
	Insecure      storeurl.Param
	Passphrase    string // of Key; only libpq's sslpassword sets one
	CAIsFolder    bool   // only redis-py's ssl_ca_path sets it
}

// ByName maps the name of each tls_ parameter to its field in p.
func (p *TLSParams) ByName() map[string]*storeurl.Param {
	return map[string]*storeurl.Param{
		"tls_ca": &p.CA, "tls_cert": &p.Cert, "tls_key": &p.Key,
		"tls_server_name": &p.ServerName, "tls_insecure": &p.Insecure,
	}
}

// TLS supplies the TLS configuration for new connections. It is safe for concurrent use.
type TLS struct {
	// Base is the configuration with the first content of the files. It must not
	// be changed after the first call of Config.
	Base *tls.Config

	mu            sync.Mutex // guards the fields below
	ca, cert, key *file      // nil if not set
	passphrase    string
	roots         *x509.CertPool
	pair          []tls.Certificate
}

// OpenTLS checks the parameters and reads their files.
func OpenTLS(p TLSParams) (t *TLS, err error) {
	t = &TLS{Base: &tls.Config{MinVersion: tls.VersionTLS12, ServerName: p.ServerName.Value}, passphrase: p.Passphrase}
	if p.Insecure.Value != "" {
		if t.Base.InsecureSkipVerify, err = p.Insecure.Bool(); err != nil {
			return nil, err
		}
	}
	switch {
	case t.Base.InsecureSkipVerify && (p.CA.Value != "" || p.ServerName.Value != ""):
		return nil, lockerr.Invalid("%s=true accepts any certificate, so tls_ca and tls_server_name have no effect; remove %s", p.Insecure.Name, p.Insecure.Name)
	case (p.Cert.Value == "") != (p.Key.Value == ""):
		return nil, lockerr.Invalid("tls_cert and tls_key must be set together; they may be the same file")
	}
	if p.CA.Value != "" {
		openCA := open
		if p.CAIsFolder {
			openCA = openFolder
		}
		if t.ca, err = openCA(p.CA); err != nil {
			return nil, err
		}
		if t.roots, err = parseRoots(t.ca); err != nil {
			return nil, err
		}
	}
	if p.Cert.Value != "" {
		if t.cert, err = open(p.Cert); err != nil {
			return nil, err
		}
		if t.key, err = open(p.Key); err != nil {
			return nil, err
		}
		if t.pair, err = parseKeyPair(t.cert, t.key, t.passphrase); err != nil {
			return nil, err
		}
	}
	t.Base.RootCAs, t.Base.Certificates = t.roots, t.pair
	return t, nil
}

// Config returns the configuration for one connection, with what the files hold now.
// While a file is missing or incomplete, or the key does not match the certificate, the
// last good value stays in use.
func (t *TLS) Config() *tls.Config {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.ca != nil && t.ca.reload() && !truncated(t.ca) {
		if roots, err := parseRoots(t.ca); err == nil {
			t.roots = roots
		}
	}
	if t.cert != nil {
		if newCert, newKey := t.cert.reload(), t.key.reload(); (newCert || newKey) && !truncated(t.cert) {
			if pair, err := parseKeyPair(t.cert, t.key, t.passphrase); err == nil {
				t.pair = pair
			}
		}
	}
	c := t.Base.Clone()
	c.RootCAs, c.Certificates = t.roots, t.pair
	return c
}

// VerifyChain returns a tls.Config.VerifyConnection that checks the server's certificate,
// but not its name.
func VerifyChain(roots *x509.CertPool) func(tls.ConnectionState) error {
	return func(s tls.ConnectionState) error {
		o := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
		for _, cert := range s.PeerCertificates[1:] {
			o.Intermediates.AddCert(cert)
		}
		if _, err := s.PeerCertificates[0].Verify(o); err != nil {
			return &tls.CertificateVerificationError{UnverifiedCertificates: s.PeerCertificates, Err: err}
		}
		return nil
	}
}
