package dial

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"
)

// A package takes seconds longer to compile if it can reach a client, a subscription or the
// options of go-redis, even through an unexported field or an inlined function. The compiler
// then generates thousands of method wrappers for it. These interfaces hide those types.

// A Client is a redis.UniversalClient.
type Client interface {
	redis.Cmdable
	Do(ctx context.Context, args ...any) *redis.Cmd
	Process(ctx context.Context, cmd redis.Cmder) error
	PoolStats() *redis.PoolStats
}

// A PubSub is a *redis.PubSub.
type PubSub interface {
	Subscribe(ctx context.Context, channels ...string) error
	SSubscribe(ctx context.Context, channels ...string) error
	Unsubscribe(ctx context.Context, channels ...string) error
	SUnsubscribe(ctx context.Context, channels ...string) error
	Ping(ctx context.Context, payload ...string) error
	Receive(ctx context.Context) (any, error)
	ReceiveTimeout(ctx context.Context, timeout time.Duration) (any, error)
	Close() error
}

// NewPubSub returns a subscription of c without channels. It sends no request.
//
//go:noinline
func NewPubSub(ctx context.Context, c Client) PubSub { return c.(redis.UniversalClient).Subscribe(ctx) }

// Receive calls ReceiveTimeout, which panics on a malformed reply, for example from a
// broken proxy.
func Receive(ctx context.Context, p PubSub, timeout time.Duration) (m any, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("malformed pub/sub reply: %v", p)
		}
	}()
	return p.ReceiveTimeout(ctx, timeout)
}

// OptionsOf returns nil if c has several servers, or if a wrapper hides its options.
func OptionsOf(c Client) *redis.Options {
	if c, ok := c.(interface{ Options() *redis.Options }); ok {
		return c.Options()
	}
	return nil
}

// PoolLimit returns how many connections of a pool can be in use, and the option that says so.
func PoolLimit(o *redis.Options) (conns int, option string) {
	if o.MaxActiveConns == o.PoolSize {
		return o.PoolSize, "PoolSize and MaxActiveConns"
	}
	if o.MaxActiveConns > 0 && o.MaxActiveConns < o.PoolSize {
		return o.MaxActiveConns, "MaxActiveConns"
	}
	return o.PoolSize, "PoolSize"
}

// UserOf returns the ACL user of c, or "" if a wrapper hides it.
//
//go:noinline
func UserOf(c Client) string {
	switch c := c.(type) {
	case *redis.Client:
		return cmp.Or(c.Options().Username, "default")
	case *redis.ClusterClient:
		return cmp.Or(c.Options().Username, "default")
	}
	return ""
}

// A Hook is a redis.Hook that sees only single commands. It calls next to send one.
type Hook func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error

func (h Hook) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error { return h(ctx, cmd, next) }
}

func (Hook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

func (Hook) DialHook(next redis.DialHook) redis.DialHook { return next }
