package rpc

import (
	"context"
	"errors"
	"math"
	"net/http"
	"net/url"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/resolver"

	"github.com/holdfast-go/holdfast/internal/urlfile"
	"github.com/holdfast-go/holdfast/store/internal/hosts"
)

// Config describes a cluster.
type Config struct {
	Addrs    []string
	TLS      *urlfile.TLS // nil without TLS
	User     string
	Password *urlfile.Password // nil without a user

	RequestTimeout time.Duration                         // a connection may be silent for at least this long
	Proxy          func(*http.Request) (*url.URL, error) // nil means http.ProxyFromEnvironment
}

// patience returns how long a connection may leave a handshake or a ping unanswered.
func (c Config) patience() time.Duration { return max(5*time.Second, c.RequestTimeout) }

// Dial returns a Client with its own connections. It sends no request.
func Dial(config Config) (*Client, error) {
	c := newClient()
	c.config = config
	for _, host := range config.Addrs {
		if err := c.addMembers(host, []hosts.Server{{Host: host, Addr: host}}); err != nil {
			c.Close()
			return nil, err
		}
	}
	return c, nil
}

const scheme = "holdfast"

// newConn returns a connection to the first of the members that replies.
func (c *Client) newConn(members resolver.Builder) (*grpc.ClientConn, error) {
	return grpc.NewClient(scheme+":///etcd",
		grpc.WithResolvers(members),
		grpc.WithContextDialer(c.dialMember),
		grpc.WithTransportCredentials(c.credentials()),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: max(pingTimeout, c.config.RequestTimeout)}),
		// The default delay grows to two minutes, in which every lock would be lost.
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second},
			MinConnectTimeout: c.config.patience(),
		}),
		// With fixed windows, gRPC sends no ping after each reply to measure the bandwidth.
		grpc.WithInitialWindowSize(4<<20), grpc.WithInitialConnWindowSize(4<<20),
	)
}

var anySize = grpc.MaxCallRecvMsgSize(math.MaxInt32)

// PasswordUnused reports whether c has a password but the cluster gave it no token.
func (c *Client) PasswordUnused() bool {
	return c.config.Password != nil && *c.authCtx.Load() == c.ctx
}

// loggingIn marks the context of a login, which must not start another.
type loggingIn struct{}

// logIn replaces the initial authCtx or one that was refused, unless another caller did.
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
	if c.authCtx.Load() != refused {
		return nil
	}
	for _, password := range c.config.Password.Candidates() {
		err = c.call(context.WithValue(ctx, loggingIn{}, true), true, func(ctx context.Context, conn *grpc.ClientConn, _ grpc.CallOption) error {
			// Some versions refuse a login that carries an expired token.
			plain, _ := metadata.FromOutgoingContext(c.ctx)
			request := &pb.AuthenticateRequest{Name: c.config.User, Password: password}
			reply, err := pb.NewAuthClient(conn).Authenticate(metadata.NewOutgoingContext(ctx, plain), request)
			if errors.Is(rpctypes.Error(err), rpctypes.ErrAuthNotEnabled) { // Clients get their passwords before it is enabled.
				c.authCtx.Store(new(c.ctx))
				return nil
			}
			if err == nil {
				c.config.Password.Accepted(password)
				c.authCtx.Store(new(metadata.AppendToOutgoingContext(c.ctx, rpctypes.TokenFieldNameGRPC, reply.Token)))
			}
			return err
		})
		if !errors.Is(err, rpctypes.ErrAuthFailed) {
			break
		}
	}
	return err
}

// pingTimeout is about the longest round trip that a lease with the default TTL can survive,
// because a renewal takes two.
const pingTimeout = 7 * time.Second
