package hosts

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"time"

	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// ProxyHint is the advice for a port that closes new connections and does not serve TLS.
const ProxyHint = "if a proxy or load balancer is at that address, check that it can reach a server"

// IsClosed reports whether err means that the other side has closed the connection.
func IsClosed(err error) bool {
	return errors.Is(err, io.EOF) || lockerr.IsReset(err)
}

// A DialFunc is like net.Dialer.DialContext.
type DialFunc = func(ctx context.Context, network, addr string) (net.Conn, error)

// A Verdict is the result of a probe.
type Verdict int

const (
	No Verdict = iota
	Yes
	Inconclusive // the probe ran out of time or was canceled
)

// probeLimit is short because the probe delays an error, and a server without TLS may never reply.
const probeLimit = time.Second

// ServesTLS reports whether s answers the start of a TLS handshake. To a client without
// TLS, such a port looks like a proxy that has no server: both close the connection. If the
// verdict is Inconclusive, the caller must name both causes. ServesTLS sends no credentials.
func ServesTLS(ctx context.Context, dial DialFunc, s Server) Verdict {
	ctx, cancel := context.WithTimeout(ctx, probeLimit)
	defer cancel()
	conn, err := dial(ctx, "tcp", s.Addr)
	if err == nil {
		defer conn.Close()
		// An untrusted certificate is an answer too, and loading the system's roots can use up the limit.
		config := &tls.Config{ServerName: s.Name(), RootCAs: x509.NewCertPool()}
		err = tls.Client(conn, config).HandshakeContext(ctx)
	}
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); err == nil || untrusted || IsAlert(err) {
		return Yes
	}
	// A dialer can have a shorter limit, or notice the deadline before ctx does.
	if e, ok := errors.AsType[net.Error](err); ok && e.Timeout() || ctx.Err() != nil {
		return Inconclusive
	}
	return No
}

// IsAlert reports whether err is a TLS alert from the other side.
func IsAlert(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "remote error"
}
