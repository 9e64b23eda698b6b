package httpcall

import (
	"cmp"
	"context"
	"crypto/tls"
	"io"
	"net"
	"sync"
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
	return race(ctx, servers, func(ctx context.Context, c net.Conn) (net.Conn, error) {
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
	probe, err := race(ctx, servers, func(ctx context.Context, c net.Conn) (net.Conn, error) {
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

// race returns the first connection on which greet succeeds. A frozen server still accepts
// connections, so net.Dialer would stay with it.
func race(ctx context.Context, servers []hosts.Server, greet func(context.Context, net.Conn) (net.Conn, error)) (winner net.Conn, _ error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var wg sync.WaitGroup
	var once sync.Once
	dialErrs, greetErrs := make([]error, len(servers)), make([]error, len(servers))
	for i, s := range servers {
		done := make(chan struct{})
		wg.Go(func() {
			defer close(done)
			raw, err := dialTCP(ctx, s.Addr)
			if dialErrs[i] = err; err != nil {
				return
			}
			c, err := greet(ctx, raw)
			if greetErrs[i] = err; err == nil {
				once.Do(func() { winner = c })
				cancel()
			}
			if err != nil || winner != c {
				raw.Close()
			}
		})
		select {
		case <-done:
		case <-time.After(hosts.Stagger):
		}
		if ctx.Err() != nil {
			break
		}
	}
	if wg.Wait(); winner != nil {
		return winner, nil
	}
	return nil, cmp.Or(append(greetErrs, dialErrs...)...) // a bad certificate says more than a closed port
}
