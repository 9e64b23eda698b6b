package dial

import (
	"context"

	"github.com/redis/go-redis/v9"
)

// A Commander is a client or a single connection.
type Commander interface {
	Eval(ctx context.Context, script string, keys []string, args ...any) *redis.Cmd
	Process(ctx context.Context, cmd redis.Cmder) error
	Pipeline() redis.Pipeliner
}

// Dedicated returns a single connection to the server of rdb, and a function that
// releases it. If rdb cannot provide one, Dedicated returns rdb itself.
func Dedicated(rdb redis.UniversalClient) (Commander, func()) {
	c, ok := rdb.(*redis.Client)
	if !ok {
		return rdb, func() {}
	}
	closeClone := func() {}
	if c.Options().Protocol != 2 {
		// With RESP3, go-redis 9.23 has a data race on the maintenance notification
		// setting between dedicated and pooled connections.
		c, closeClone = Clone(c)
	}
	conn := c.Conn()
	return conn, func() {
		_ = conn.Close()
		closeClone()
	}
}

// Clone returns a client for the same server with a separate connection pool, and a
// function that closes it.
func Clone(c *redis.Client) (*redis.Client, func()) {
	clone := redis.NewClient(CloneOptions(c.Options()))
	return clone, func() { _ = clone.Close() }
}

// CloneOptions copies the address and credentials of o and calls ApplyDefaults.
func CloneOptions(o *redis.Options) *redis.Options {
	clone := &redis.Options{
		Network: o.Network, Addr: o.Addr, Dialer: o.Dialer, TLSConfig: o.TLSConfig, DB: o.DB,
		Username: o.Username, Password: o.Password,
		CredentialsProvider: o.CredentialsProvider, CredentialsProviderContext: o.CredentialsProviderContext,
		StreamingCredentialsProvider: o.StreamingCredentialsProvider, OnConnect: o.OnConnect,
	}
	ApplyDefaults(clone, DefaultTimeout)
	return clone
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
