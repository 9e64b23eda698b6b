package httpcall

import (
	"crypto/tls"
	"net"
	"net/http"
	"time"
)

// NewTransport returns a transport for lock requests, with the proxies of the environment.
// The TLS configuration may be nil.
func NewTransport(config *tls.Config) *http.Transport {
	// A dial outlives the request that started it, so it needs limits of its own.
	const connect = 30 * time.Second
	const probe = 5 * time.Second
	dialer := &net.Dialer{
		Timeout:         connect,
		KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: probe, Interval: probe, Count: 3},
	}
	return &http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		DialContext:         dialer.DialContext,
		TLSClientConfig:     config.Clone(),
		TLSHandshakeTimeout: connect,
		MaxIdleConnsPerHost: 128,              // each name is renewed in a request of its own
		IdleConnTimeout:     50 * time.Second, // many load balancers forget a connection after a minute
		ForceAttemptHTTP2:   true,
		HTTP2:               &http.HTTP2Config{SendPingTimeout: probe, PingTimeout: probe},
	}
}
