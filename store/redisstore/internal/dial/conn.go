package dial

import (
	"context"
	"errors"
	"strings"

	"github.com/redis/go-redis/v9"
)

// A Commander is a client or a single connection.
type Commander interface {
	Eval(ctx context.Context, script string, keys []string, args ...any) *redis.Cmd
	Process(ctx context.Context, cmd redis.Cmder) error
	Pipeline() redis.Pipeliner
}

// WithConn calls f with one connection from the pool of rdb. If rdb has several servers,
// f gets rdb itself and single is false.
func WithConn(ctx context.Context, rdb Client, f func(conn Commander, single bool)) {
	// Without keys, Watch sends nothing. Unlike Client.Conn, it is part of the interface,
	// and so works on a wrapped client.
	called := false
	_ = rdb.(redis.UniversalClient).Watch(ctx, func(tx *redis.Tx) error {
		called = true
		f(tx, true)
		return nil
	})
	if !called {
		f(rdb, false)
	}
}

// HasSeveralServers reports whether rdb is or wraps a client that routes by key. It sends
// no request.
func HasSeveralServers(rdb redis.UniversalClient) (several bool) {
	defer func() { _ = recover() }() // a partial implementation may lack Watch
	WithConn(context.Background(), rdb, func(_ Commander, single bool) { several = !single })
	return several
}

// IsRing reports whether rdb is or wraps a redis.Ring, the only client that cannot
// create a subscription without channels. Before go-redis 9.24, it panics. IsRing sends no request.
func IsRing(rdb redis.UniversalClient) (ring bool) {
	if _, ok := rdb.(*redis.Ring); ok || !HasSeveralServers(rdb) {
		return ok
	}
	defer func() { ring = recover() != nil || ring }()
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	// A cluster client would call its dialer for the ping below. It refuses these keys at once.
	if err := rdb.Watch(ctx, func(*redis.Tx) error { return nil }, "a", "b"); err != nil && strings.Contains(err.Error(), "same slot") {
		return false
	}
	sub := rdb.Subscribe(ctx)
	defer sub.Close()
	err := sub.Ping(ctx)
	return err != nil && strings.Contains(err.Error(), "at least one channel")
}

// NewReplicaClient returns a client for the replica at addr, with the credentials of its master.
func NewReplicaClient(master Client, addr string) (*redis.Client, error) {
	o := OptionsOf(master)
	if o == nil {
		return nil, errors.New("a wrapped Redis client cannot connect to replicas")
	}
	o = PeerOptions(o, addr)
	ApplyDefaults(o, DefaultTimeout)
	return redis.NewClient(o), nil
}

// PeerOptions returns the options with which a client logs in to another server of its deployment.
// The dialer is left out, because that of a failover client always connects to the master.
func PeerOptions(o *redis.Options, addr string) *redis.Options {
	return &redis.Options{
		Addr: addr, TLSConfig: o.TLSConfig, DB: o.DB,
		Username: o.Username, Password: o.Password, AuthEmptyPassword: o.AuthEmptyPassword,
		CredentialsProvider: o.CredentialsProvider, CredentialsProviderContext: o.CredentialsProviderContext,
		StreamingCredentialsProvider: o.StreamingCredentialsProvider, OnConnect: o.OnConnect,
	}
}

// Exec sends a pipeline and returns only an error that none of its commands reports.
// If connection setup fails, for example on a wrong password, go-redis leaves the
// commands looking successful.
func Exec(ctx context.Context, pipe redis.Pipeliner) error {
	cmds, err := pipe.Exec(ctx)
	for _, cmd := range cmds {
		if cmd.Err() != nil {
			return nil
		}
	}
	return err
}
