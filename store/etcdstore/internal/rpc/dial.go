package rpc

import (
	"cmp"
	"context"
	"errors"
	"math"
	"net"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/resolver/manual"

	"github.com/holdfast-go/holdfast/internal/urlfile"
)

// Config describes a cluster.
type Config struct {
	Addrs    []string
	TLS      *urlfile.TLS // nil without TLS
	User     string
	Password *urlfile.Password // nil without a user
}

// Dial returns a Client with its own connections. It sends no request.
func Dial(config Config) (*Client, error) {
	c := newClient()
	c.config = config
	for i := range config.Addrs {
		conn, err := c.dial(slices.Concat(config.Addrs[i:], config.Addrs[:i])...)
		if err != nil {
			c.Close()
			return nil, err
		}
		c.conns = append(c.conns, conn)
	}
	return c, nil
}

// dial returns a connection to the first of addrs that replies.
func (c *Client) dial(addrs ...string) (*grpc.ClientConn, error) {
	if c.borrowed != nil {
		return c.borrowed.Dial(addrs[0])
	}
	var state resolver.State
	for _, addr := range addrs {
		state.Addresses = append(state.Addresses, resolver.Address{Addr: addr, ServerName: addr})
	}
	members := manual.NewBuilderWithScheme("holdfast")
	members.InitialState(state)
	creds := insecure.NewCredentials()
	if c.config.TLS != nil {
		creds = reloadingTLS{credentials.NewTLS(nil), c.config.TLS}
	}
	return grpc.NewClient("holdfast:///etcd",
		grpc.WithResolvers(members),
		grpc.WithTransportCredentials(creds),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 5 * time.Second}),
		// The default delay grows to two minutes, in which every lock would be lost.
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second},
			MinConnectTimeout: 5 * time.Second,
		}),
		// With fixed windows, gRPC sends no ping after each reply to measure the bandwidth.
		grpc.WithStaticStreamWindowSize(4<<20), grpc.WithStaticConnWindowSize(4<<20),
	)
}

var anySize = grpc.MaxCallRecvMsgSize(math.MaxInt32)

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

// PasswordUnused reports whether c has a password but the cluster gave it no token.
func (c *Client) PasswordUnused() bool {
	return c.config.Password != nil && *c.session.Load() == c.ctx
}

// loggingIn marks the context of a login, which must not start another.
type loggingIn struct{}

// logIn replaces the initial session or one that was refused, unless another caller did.
func (c *Client) logIn(ctx context.Context, refused *context.Context) (err error) {
	if c.config.Password == nil || ctx.Value(loggingIn{}) != nil {
		return nil
	}
	select {
	case c.login <- struct{}{}:
		defer func() { <-c.login }()
	case <-ctx.Done():
		return c.classify(errNoReply, false)
	}
	if c.session.Load() != refused {
		return nil
	}
	for _, password := range c.config.Password.Candidates() {
		err = c.call(context.WithValue(ctx, loggingIn{}, true), true, func(ctx context.Context, conn *grpc.ClientConn, _ grpc.CallOption) error {
			// Some versions refuse a login that carries an expired token.
			plain, _ := metadata.FromOutgoingContext(c.ctx)
			request := &pb.AuthenticateRequest{Name: c.config.User, Password: password}
			reply, err := pb.NewAuthClient(conn).Authenticate(metadata.NewOutgoingContext(ctx, plain), request)
			if errors.Is(rpctypes.Error(err), rpctypes.ErrAuthNotEnabled) { // Clients get their passwords before it is enabled.
				c.session.Store(new(c.ctx))
				return nil
			}
			if err == nil {
				c.config.Password.Accepted(password)
				c.session.Store(new(metadata.AppendToOutgoingContext(c.ctx, rpctypes.TokenFieldNameGRPC, reply.Token)))
			}
			return err
		})
		if !errors.Is(err, rpctypes.ErrAuthFailed) {
			break
		}
	}
	return err
}
