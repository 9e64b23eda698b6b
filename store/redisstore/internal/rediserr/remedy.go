package rediserr

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
	"syscall"

	"github.com/holdfast-go/holdfast/store/internal/hosts"
)

// A Source says how a store was configured. Remedies use the terms of that interface.
type Source int

const (
	FromClient    Source = iota // the user passed a go-redis client and Options
	FromURL                     // the store built its own client from a URL
	FromQuorumURL               // like FromURL, for one server of a redlock URL
)

// A remedy is the advice that follows an error. The zero value gives none.
type remedy struct {
	text      string
	forClient string // replaces text for FromClient, if set
}

// wrap returns an error of the form "kind: cause; remedy".
func (s Source) wrap(kind, cause error, r remedy) error {
	if s == FromClient && r.forClient != "" {
		r.text = r.forClient
	}
	if r.text == "" {
		return fmt.Errorf("%w: %w", kind, cause)
	}
	return fmt.Errorf("%w: %w; %s", kind, cause, r.text)
}

// schemes returns the URL schemes to suggest for connections without and with TLS.
func (s Source) schemes() (plain, secure string) {
	if s == FromQuorumURL {
		return "redlock://", "redlocks://"
	}
	return "redis://", "rediss://"
}

func dialRemedy(err error, src Source) remedy {
	switch {
	case errors.Is(err, syscall.ENOENT):
		return remedy{text: "start the server with this path as its unixsocket"}
	case errors.Is(err, syscall.EACCES):
		return remedy{text: "give this user access to the socket with unixsocketperm"}
	case errors.Is(err, syscall.EMFILE), errors.Is(err, syscall.ENFILE):
		return remedy{text: "raise this machine's open file limit"}
	case src == FromQuorumURL: // a quorum's error would repeat the remedy for every node
		return remedy{}
	}
	return remedy{text: "check that the server is up and reachable"}
}

// closedRemedy is for a connection that was closed during HELLO or, if hello is nil, during
// the TLS handshake.
func closedRemedy(hello *HelloError, src Source) remedy {
	const proxyHint = hosts.ProxyHint + " and accepts HELLO"
	_, secure := src.schemes()
	switch {
	case hello == nil:
		return remedy{text: "check that the port serves TLS; " + hosts.ProxyHint}
	case hello.TLS: // the reset can arrive before the TLS alert that explains it
		return remedy{
			"if the server requires a client certificate, set tls_cert and tls_key; " + hosts.ProxyHint,
			"if the server requires a client certificate, set TLSConfig.Certificates; " + hosts.ProxyHint,
		}
	case hello.NeedsTLS == hosts.Inconclusive:
		return remedy{"if the port serves TLS, use " + secure + "; " + proxyHint, "if the port serves TLS, set TLSConfig; " + proxyHint}
	case hello.NeedsTLS == hosts.Yes:
		return remedy{"the port serves TLS, so use " + secure, "the port serves TLS, so set TLSConfig"}
	}
	return remedy{text: proxyHint}
}

// tlsRemedy returns the zero remedy if err is not a known TLS failure.
func tlsRemedy(err error, src Source) remedy {
	invalid, isInvalid := errors.AsType[x509.CertificateInvalidError](err)
	switch {
	case has[tls.RecordHeaderError](err),
		// Without TLS, Redis reads the ClientHello as an incomplete command and waits.
		has[*TLSError](err) && errors.Is(err, context.DeadlineExceeded):
		plain, _ := src.schemes()
		advice := "if the port does not serve TLS, "
		if IsTimeout(err) {
			advice = "check whether the server or a proxy hangs; " + advice
		}
		return remedy{advice + "use " + plain, advice + "remove TLSConfig"}
	case has[x509.UnknownAuthorityError](err):
		return remedy{"set tls_ca to the server's CA certificate", "add the server's CA certificate to TLSConfig.RootCAs"}
	case has[x509.HostnameError](err):
		return remedy{"set tls_server_name to a name in the certificate", "set TLSConfig.ServerName to a name in the certificate"}
	case isInvalid && invalid.Reason == x509.Expired:
		return remedy{text: "renew the server's certificate if this machine's clock is right"}
	case has[*tls.CertificateVerificationError](err):
		return remedy{text: "install a server certificate that is valid for the server's name"}
	}
	return alertRemedy(err)
}

// alertRemedy is for a TLS alert from the server. A rejected client certificate is
// reported with the first reply, after the client has finished its handshake. Alerts
// are matched by text because crypto/tls does not export their type.
func alertRemedy(err error) remedy {
	_, alert, _ := strings.Cut(err.Error(), "tls: ")
	switch alert {
	case "certificate required":
		return remedy{"set tls_cert and tls_key", "set TLSConfig.Certificates"}
	case "bad certificate", "expired certificate", "unsupported certificate", "unknown certificate authority", "error decrypting message":
		const accepted = " to a valid client certificate signed by the server's tls-ca-cert-file"
		return remedy{"set tls_cert" + accepted, "set TLSConfig.Certificates" + accepted}
	case "handshake failure", "protocol version not supported":
		return remedy{text: "enable TLS 1.2 or newer with current ciphers on the server"}
	case "unrecognized name":
		return remedy{"set tls_server_name to a name that the server accepts", "set TLSConfig.ServerName to a name that the server accepts"}
	}
	return remedy{}
}
