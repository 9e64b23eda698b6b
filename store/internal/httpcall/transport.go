package httpcall

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/hosts"
)

// NewTransport returns a transport for lock requests, with the proxies of the environment.
// The TLS configuration may be nil.
func NewTransport(config *tls.Config) *http.Transport {
	t := &http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		DialContext:         dialPlain,
		TLSClientConfig:     config.Clone(),
		TLSHandshakeTimeout: connectLimit,     // behind a proxy
		MaxIdleConnsPerHost: 128,              // each name is renewed in a request of its own
		IdleConnTimeout:     50 * time.Second, // many load balancers forget a connection after a minute
		ForceAttemptHTTP2:   true,
		HTTP2:               &http.HTTP2Config{SendPingTimeout: keepAlive, PingTimeout: 3 * keepAlive},
	}
	t.DialTLSContext = func(ctx context.Context, _, host string) (net.Conn, error) {
		return dialTLS(ctx, host, t.TLSClientConfig)
	}
	return t
}

type lifetimeKey struct{}

// CloseWith closes the connections of a result of [NewTransport] when lifetime ends.
// CloseIdleConnections would miss one whose request has only just been canceled.
func CloseWith(lifetime context.Context, t *http.Transport) {
	limit := func(dial hosts.DialFunc) hosts.DialFunc {
		return func(ctx context.Context, network, addr string) (net.Conn, error) {
			ctx, cancel := context.WithCancel(context.WithValue(ctx, lifetimeKey{}, lifetime))
			defer cancel()
			defer context.AfterFunc(lifetime, cancel)()
			return dial(ctx, network, addr)
		}
	}
	t.DialContext, t.DialTLSContext = limit(t.DialContext), limit(t.DialTLSContext)
}

// A trackedConn is closed when a lifetime ends. It lies below TLS, because net/http needs a *tls.Conn.
type trackedConn struct {
	net.Conn
	forget func() bool
}

func (c *trackedConn) Close() error {
	c.forget()
	return c.Conn.Close()
}
