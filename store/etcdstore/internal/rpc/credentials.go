package rpc

import (
	"cmp"
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/holdfast-go/holdfast/internal/urlfile"
	"github.com/holdfast-go/holdfast/store/internal/hosts"
)

func (c *Client) credentials() credentials.TransportCredentials {
	if c.config.TLS != nil {
		return reloadingTLS{credentials.NewTLS(nil), c.config.TLS}
	}
	return plainText{insecure.NewCredentials(), c}
}

// reloadingTLS reads the certificate files for each connection.
type reloadingTLS struct {
	credentials.TransportCredentials
	files *urlfile.TLS
}

func (r reloadingTLS) Clone() credentials.TransportCredentials { return r }

func (r reloadingTLS) ClientHandshake(ctx context.Context, authority string, conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	config := r.files.Config()
	return credentials.NewTLS(config).ClientHandshake(ctx, cmp.Or(config.ServerName, authority), conn)
}

var (
	errNeedsTLS   = errors.New("the port serves TLS, so the URL needs tls=true")
	errHungUp     = errors.New("the connection was closed without a reply; " + hosts.ProxyHint)
	errMayNeedTLS = errors.New("the connection was closed without a reply; if the port serves TLS, set tls=true; " + hosts.ProxyHint)
)

// plainText finds out why a connection without TLS was closed before the first reply.
type plainText struct {
	credentials.TransportCredentials
	client *Client
}

func (p plainText) Clone() credentials.TransportCredentials { return p }

func (p plainText) ClientHandshake(ctx context.Context, authority string, conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	server := hosts.Server{Host: authority, Addr: conn.RemoteAddr().String()}
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) { return p.client.dialServer(ctx, server) }
	return p.TransportCredentials.ClientHandshake(ctx, authority, &plainConn{Conn: conn, cause: sync.OnceValue(func() error {
		switch hosts.ServesTLS(p.client.ctx, dial, server) {
		case hosts.Yes:
			return errNeedsTLS
		case hosts.Inconclusive:
			return errMayNeedTLS
		}
		return errHungUp
	})})
}

type plainConn struct {
	net.Conn
	replied atomic.Bool
	cause   func() error
}

func (c *plainConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.replied.Store(true)
	}
	return n, c.explain(err)
}

func (c *plainConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	return n, c.explain(err)
}

func (c *plainConn) explain(err error) error {
	if err != nil && !c.replied.Load() && hosts.IsClosed(err) {
		return c.cause()
	}
	return err
}
