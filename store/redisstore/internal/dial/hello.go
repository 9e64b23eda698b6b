package dial

import (
	"context"
	"sync/atomic"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/store/internal/hosts"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// helloHook marks failures of HELLO, the first command on a connection. go-redis ignores
// error replies to HELLO, even those that explain why the server is closing the
// connection. It also does not distinguish a failed HELLO from a failed request that may
// have run.
func helloHook(o *redis.Options) Hook {
	var greeted atomic.Bool // a server has replied to HELLO
	return func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
		err := next(ctx, cmd)
		if cmd.Name() != "hello" {
			return err
		}
		if err == nil || rediserr.IsReply(err) && !redis.HasErrorPrefix(err, "max number of clients") && !redis.HasErrorPrefix(err, "DENIED") {
			greeted.Store(true)
			return err // If HELLO is unsupported or the password is wrong, go-redis falls back to AUTH.
		}
		failure := &rediserr.HelloError{Err: err, TLS: o.TLSConfig != nil}
		if !failure.TLS && !greeted.Load() && hosts.IsClosed(err) && o.Network != "unix" {
			failure.NeedsTLS = hosts.ServesTLS(ctx, o.Dialer, hosts.Server{Host: o.Addr, Addr: o.Addr})
		}
		return failure
	}
}
