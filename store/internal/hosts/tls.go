package hosts

import (
	"context"
	"crypto/tls"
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

// ServesTLS reports whether s answers the start of a TLS handshake. To a client without
// TLS, such a port looks like a proxy that has no server: both close the connection.
// ServesTLS sends no credentials.
func ServesTLS(ctx context.Context, dial DialFunc, s Server) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	conn, err := dial(ctx, "tcp", s.Addr)
	if err != nil {
		return false
	}
	defer conn.Close()
	err = tls.Client(conn, &tls.Config{ServerName: s.Name()}).HandshakeContext(ctx)
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	return err == nil || untrusted || IsAlert(err)
}

// IsAlert reports whether err is a TLS alert from the other side.
func IsAlert(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "remote error"
}
