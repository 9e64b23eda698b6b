package redisurl

import (
	"crypto/tls"
	"crypto/x509"
	"os"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// tlsParams holds the tls_ parameters of a URL.
type tlsParams struct {
	ca, cert, key string // paths of PEM files
	serverName    string
	insecure      bool
}

// config loads the files. The server's certificate must match serverName, or else host.
// If both are empty, it must match the dialed address.
func (p tlsParams) config(host string) (*tls.Config, error) {
	c := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: host}
	if p.serverName != "" {
		c.ServerName = p.serverName
	}
	if p.insecure && (p.ca != "" || p.serverName != "") {
		return nil, rediserr.Invalid("tls_insecure=true accepts any certificate, so tls_ca and tls_server_name have no effect; remove them or tls_insecure")
	}
	c.InsecureSkipVerify = p.insecure
	if p.ca != "" {
		pem, err := os.ReadFile(p.ca)
		if err != nil {
			return nil, rediserr.Invalid("tls_ca: %w; specify a readable file", err)
		}
		c.RootCAs = x509.NewCertPool()
		if !c.RootCAs.AppendCertsFromPEM(pem) {
			return nil, rediserr.Invalid("tls_ca %q contains no PEM certificate; specify the server's CA certificate", p.ca)
		}
	}
	if (p.cert == "") != (p.key == "") {
		return nil, rediserr.Invalid("tls_cert and tls_key must be set together; they may be the same file")
	}
	if p.cert != "" {
		pair, err := tls.LoadX509KeyPair(p.cert, p.key)
		if err != nil {
			return nil, rediserr.Invalid("tls_cert %q with tls_key %q: %w; specify a certificate and its key in readable PEM files", p.cert, p.key, err)
		}
		c.Certificates = []tls.Certificate{pair}
	}
	return c, nil
}
