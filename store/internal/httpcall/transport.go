package httpcall

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"time"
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
