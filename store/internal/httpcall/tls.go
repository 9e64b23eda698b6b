package httpcall

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/http"
	"strings"
)

// Settings names the user's TLS settings for remedies, such as "tls_ca". An empty field stands
// for that of the user's own tls.Config.
type Settings struct {
	CA, ServerName, Cert string
}

// tlsRemedy returns "" unless err is a known failure of a TLS handshake.
func (s Settings) tlsRemedy(err error) string {
	var invalid x509.CertificateInvalidError
	var record tls.RecordHeaderError
	switch {
	case errors.Is(err, http.ErrSchemeMismatch), errors.As(err, &record) && record.Conn != nil:
		return "the port does not serve TLS, so check it or use http://"
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return "set " + cmp.Or(s.CA, "the HTTP client's RootCAs") + " to the server's CA certificate"
	case errors.As(err, new(x509.HostnameError)):
		return "set " + cmp.Or(s.ServerName, "the HTTP client's ServerName") + " to a name in the certificate"
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return "renew the server's certificate if this machine's clock is right"
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return "install a server certificate that is valid for the server's name"
	}
	// Package tls does not export the type of the alerts that it receives.
	switch _, alert, _ := strings.Cut(err.Error(), "remote error: tls: "); alert {
	case "certificate required", "bad certificate", "expired certificate", "unsupported certificate", "unknown certificate authority":
		return "set " + cmp.Or(s.Cert, "the HTTP client's Certificates") + " to a client certificate that the server accepts"
	case "handshake failure", "protocol version not supported":
		return "check whether the server needs a client certificate, and offers TLS 1.2 or newer"
	}
	return ""
}
