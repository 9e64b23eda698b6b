package dial

import (
	"context"
	"errors"
	"net"
	"sync/atomic"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/store/internal/hosts"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// helloHook marks failures of HELLO, the first command on a connection. go-redis ignores
// error replies to HELLO, even those that explain why the server is closing the
// connection. It also does not distinguish a failed HELLO from a failed request that may
// have run.
type helloHook struct {
	options *redis.Options
	greeted *atomic.Bool // a server has replied to HELLO
}

func newHelloHook(c *redis.Client) helloHook { return helloHook{c.Options(), new(atomic.Bool)} }

func (h helloHook) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		err := next(ctx, cmd)
		if cmd.Name() != "hello" {
			return err
		}
		_, isReply := errors.AsType[redis.Error](err)
		if err == nil || isReply && !redis.HasErrorPrefix(err, "max number of clients") && !redis.HasErrorPrefix(err, "DENIED") {
			h.greeted.Store(true)
			return err // If HELLO is unsupported or the password is wrong, go-redis falls back to AUTH.
		}
		o := h.options
		failure := &rediserr.HelloError{Err: err, TLS: o.TLSConfig != nil}
		if !failure.TLS && !h.greeted.Load() && hosts.IsClosed(err) && o.Network != "unix" {
			failure.NeedsTLS = hosts.ServesTLS(ctx, o.Dialer, hosts.Server{Host: o.Addr, Addr: o.Addr})
		}
		return failure
	}
}

func (helloHook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

func (helloHook) DialHook(next redis.DialHook) redis.DialHook {
	return func(ctx context.Context, network, addr string) (net.Conn, error) { return next(ctx, network, addr) }
}
