package s3store

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"

	"github.com/holdfast-go/holdfast/internal/urlfile"
	"github.com/holdfast-go/holdfast/store/internal/httpcall"
)

// httpClient returns a client for host, and whether its connections are the store's own.
func (s *settings) httpClient(cfg aws.Config, host string) (c *httpcall.Client, own bool) {
	var names httpcall.Settings
	if s.fromURL {
		names = httpcall.Settings{CA: "tls_ca", ServerName: "tls_server_name", Cert: "tls_cert"}
	}
	t := httpcall.NewTransport(&tls.Config{})
	switch given := cfg.HTTPClient.(type) {
	case nil:
	case *awshttp.BuildableClient: // it follows redirects, and cannot drop dead connections
		from := given.GetTransport()
		t.TLSClientConfig = from.TLSClientConfig
		if !s.fromURL { // the program may have set these
			t.Proxy, t.DialContext, t.DialTLSContext = from.Proxy, from.DialContext, from.DialTLSContext
		}
	default:
		return httpcall.New(given, names), false
	}
	if files := cmp.Or(s.conn.TLS, s.bundle); files != nil {
		t.TLSClientConfig = rotatingTLS(files, host, t.TLSClientConfig.RootCAs)
	}
	return httpcall.Own(t, names), true
}

// rotatingTLS returns a configuration that reads the files for each handshake. A transport has
// no hook for that which also works behind a proxy. The roots apply without tls_ca.
func rotatingTLS(files *urlfile.TLS, host string, roots *x509.CertPool) *tls.Config {
	c := files.Config()
	if len(c.Certificates) > 0 {
		c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return &files.Config().Certificates[0], nil
		}
	}
	if !c.InsecureSkipVerify {
		c.InsecureSkipVerify = true // VerifyConnection takes its place
		c.VerifyConnection = func(s tls.ConnectionState) error {
			if err := urlfile.VerifyChain(cmp.Or(files.Config().RootCAs, roots))(s); err != nil {
				return err
			}
			// The state has no name if that is an IP address.
			return s.PeerCertificates[0].VerifyHostname(cmp.Or(s.ServerName, c.ServerName, host))
		}
	}
	return c
}
