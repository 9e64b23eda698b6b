package redisurl

import (
	"cmp"
	"context"
	"net"

	"github.com/holdfast-go/holdfast/internal/urlfile"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
)

// setDialer applies the TLS parameters and dial_timeout.
func (p *parser) setDialer() error {
	connect := new(net.Dialer).DialContext
	if p.scheme.tls {
		files, err := urlfile.OpenTLS(p.tls)
		if err != nil {
			return err
		}
		if p.scheme.topology == topologyServer { // With several hosts, the dialer sets the name.
			files.Base.ServerName = cmp.Or(files.Base.ServerName, p.url.Hosts[0].Name)
		}
		connect = func(ctx context.Context, network, addr string) (net.Conn, error) {
			return dial.TLSDialer(files.Config())(ctx, network, addr)
		}
		p.Redis.TLSConfig, p.Redis.Dialer = files.Base, connect
	}
	// dial_timeout can only shorten a dial, which must fail before its request times out.
	if timeout := p.dialTimeout; timeout > 0 {
		p.Redis.Dialer = func(ctx context.Context, network, addr string) (net.Conn, error) {
			ctx, cancel := context.WithTimeout(ctx, timeout)
			defer cancel()
			return connect(ctx, network, addr)
		}
	}
	return nil
}
