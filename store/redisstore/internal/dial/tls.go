package dial

import (
	"context"
	"crypto/tls"
	"net"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// TLSDialer returns a dialer that honors its context and reports handshake failures as
// rediserr.TLSError. If config has no ServerName, the certificate must match the dialed
// host.
func TLSDialer(config *tls.Config) func(ctx context.Context, network, addr string) (net.Conn, error) {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		plain, err := new(net.Dialer).DialContext(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		config := config
		if config.ServerName == "" {
			config = config.Clone()
			config.ServerName, _, _ = net.SplitHostPort(addr)
		}
		conn := tls.Client(plain, config)
		if err := conn.HandshakeContext(ctx); err != nil {
			_ = plain.Close()
			return nil, &rediserr.TLSError{Err: err}
		}
		return conn, nil
	}
}
