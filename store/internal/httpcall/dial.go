package httpcall

import (
	"cmp"
	"context"
	"crypto/tls"
	"io"
	"net"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/hosts"
)

const (
	connectLimit = 30 * time.Second // a dial outlives the request that started it
	keepAlive    = 5 * time.Second
)

func dialTCP(ctx context.Context, addr string) (net.Conn, error) {
	d := net.Dialer{KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: keepAlive, Interval: keepAlive, Count: 3}}
	c, err := d.DialContext(ctx, "tcp", addr)
	if lifetime, ok := ctx.Value(lifetimeKey{}).(context.Context); ok && err == nil {
		return &trackedConn{c, context.AfterFunc(lifetime, func() { c.Close() })}, nil
	}
	return c, err
}

// dialTLS connects to the first address of a host that completes a handshake.
func dialTLS(ctx context.Context, host string, base *tls.Config) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, connectLimit)
	defer cancel()
	servers, err := hosts.Lookup(ctx, host)
	if err != nil {
		return nil, err
	}
	config := cmp.Or(base.Clone(), &tls.Config{})
	config.ServerName = cmp.Or(config.ServerName, servers[0].Name())
	return hosts.Race(ctx, servers, dialTCP, func(ctx context.Context, c net.Conn) (net.Conn, error) {
		secure := tls.Client(c, config)
		return secure, secure.HandshakeContext(ctx)
	})
}

// dialPlain connects to the first address of a host that answers.
func dialPlain(ctx context.Context, _, host string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, connectLimit)
	defer cancel()
	servers, err := hosts.Lookup(ctx, host)
	switch {
	case err != nil:
		return nil, err
	case len(servers) == 1:
		return dialTCP(ctx, servers[0].Addr)
	}
	probe, err := hosts.Race(ctx, servers, dialTCP, func(ctx context.Context, c net.Conn) (net.Conn, error) {
		defer context.AfterFunc(ctx, func() { c.Close() })()
		_, err := io.WriteString(c, "OPTIONS * HTTP/1.1\r\nHost: "+host+"\r\nConnection: close\r\n\r\n")
		if err == nil {
			_, err = c.Read(make([]byte, 1024))
		}
		return c, err
	})
	if err != nil {
		return dialTCP(ctx, host) // a SOCKS proxy does not answer HTTP
	}
	probe.Close()
	return dialTCP(ctx, probe.RemoteAddr().String())
}
