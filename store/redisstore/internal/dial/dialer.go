package dial

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/hosts"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// A Dialer connects to an address of a host at which a server replies. It honors its
// context, and reports a failed TLS handshake as a rediserr.TLSError.
type Dialer struct {
	TLS     func() *tls.Config // nil without TLS; the default ServerName is the host's name
	Timeout time.Duration      // for each address, if positive

	// Login, if not nil, returns the credentials with which a master is told from its replicas.
	Login func() (user, password string)

	chosen sync.Map // from a host to the hosts.Server that replied last
}

// Dial is a redis.Options.Dialer.
func (d *Dialer) Dial(ctx context.Context, network, host string) (net.Conn, error) {
	if network == "unix" {
		return d.connect(ctx, network, hosts.Server{Host: host, Addr: host})
	}
	lookup, cancel := d.limit(ctx)
	defer cancel()
	servers, err := hosts.Lookup(lookup, host)
	if err != nil {
		return nil, err
	}
	if len(servers) == 1 {
		return d.connect(ctx, network, servers[0])
	}
	if last, ok := d.chosen.Load(host); ok {
		i := max(slices.Index(servers, last.(hosts.Server)), 0)
		servers = slices.Concat(servers[i:], servers[:i])
	}
	server, conn, err := d.choose(ctx, network, servers)
	if conn != nil {
		d.chosen.Store(host, server)
	} else if err == nil {
		return d.connect(ctx, network, server)
	}
	return conn, err
}

func (d *Dialer) limit(ctx context.Context) (context.Context, context.CancelFunc) {
	if d.Timeout > 0 {
		return context.WithTimeout(ctx, d.Timeout)
	}
	return ctx, func() {}
}

// tcp has the keep-alive settings of go-redis.
var tcp = net.Dialer{KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: 30 * time.Second, Interval: 5 * time.Second, Count: 3}}

func (d *Dialer) connect(ctx context.Context, network string, s hosts.Server) (net.Conn, error) {
	ctx, cancel := d.limit(ctx)
	defer cancel()
	plain, err := tcp.DialContext(ctx, network, s.Addr)
	if err != nil || d.TLS == nil {
		return plain, err
	}
	config := d.TLS().Clone()
	config.ServerName = cmp.Or(config.ServerName, s.Name())
	conn := tls.Client(plain, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		_ = plain.Close()
		return nil, &rediserr.TLSError{Err: err}
	}
	return &tlsConn{Conn: conn}, nil
}

// choose tries the servers in order, each after a short wait for the one before, and returns
// a connection to the first that is usable.
//
// Otherwise it returns, without a connection, a server that may still be reached. go-redis
// gives that one its full time to reply, and reports what is wrong with it.
func (d *Dialer) choose(ctx context.Context, network string, servers []hosts.Server) (hosts.Server, net.Conn, error) {
	type outcome struct {
		server hosts.Server
		conn   net.Conn
		err    error
	}
	attempts, cancel := context.WithCancel(ctx)
	outcomes, pending := make(chan outcome), 0
	defer func() {
		for cancel(); pending > 0; pending-- {
			if o := <-outcomes; o.conn != nil {
				_ = o.conn.Close()
			}
		}
	}()
	var failure error
	left := slices.Clone(servers) // without those that cannot be reached
	for (len(servers) > 0 || pending > 0) && len(left) > 1 {
		var stagger <-chan time.Time
		if len(servers) > 0 {
			go func(s hosts.Server) {
				conn, err := d.try(attempts, network, s)
				outcomes <- outcome{s, conn, err}
			}(servers[0])
			servers, pending, stagger = servers[1:], pending+1, time.After(hosts.Stagger)
		}
		select {
		case <-stagger:
		case o := <-outcomes:
			if pending--; o.conn != nil {
				return o.server, o.conn, nil
			}
			if rediserr.IsTimeout(o.err) { // The master may be there, so report no replica.
				failure = o.err
			} else if _, unreachable := o.err.(*net.OpError); unreachable {
				left = slices.DeleteFunc(left, func(s hosts.Server) bool { return s == o.server })
			}
		}
	}
	return left[0], nil, failure
}

// try returns a connection if s replies and is not known to be a replica.
func (d *Dialer) try(ctx context.Context, network string, s hosts.Server) (net.Conn, error) {
	conn, err := d.connect(ctx, network, s)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	usable := d.greet(conn)
	if !stop() {
		return nil, &net.OpError{Op: "dial", Net: network, Addr: conn.RemoteAddr(), Err: os.ErrDeadlineExceeded}
	}
	if !usable {
		_ = conn.Close()
		return nil, nil
	}
	return conn, nil
}
