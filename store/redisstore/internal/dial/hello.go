package dial

import (
	"context"
	"errors"
	"net"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// helloHook marks failures of HELLO, the first command on a connection. go-redis ignores
// error replies to HELLO, even those that explain why the server is closing the
// connection. It also does not distinguish a failed HELLO from a failed request that may
// have run.
type helloHook struct{ tls bool }

func (h helloHook) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		err := next(ctx, cmd)
		if err == nil || cmd.Name() != "hello" {
			return err
		}
		var reply redis.Error
		if errors.As(err, &reply) && !redis.HasErrorPrefix(err, "max number of clients") && !redis.HasErrorPrefix(err, "DENIED") {
			return err // HELLO is unsupported or the password is wrong; go-redis falls back to AUTH
		}
		return &rediserr.HelloError{Err: err, TLS: h.tls}
	}
}

func (helloHook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

func (helloHook) DialHook(next redis.DialHook) redis.DialHook {
	return func(ctx context.Context, network, addr string) (net.Conn, error) { return next(ctx, network, addr) }
}
