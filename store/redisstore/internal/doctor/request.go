package doctor

import (
	"context"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// request calls f through the transport, within d.Timeout.
func request[T any](ctx context.Context, d *Doctor, f func(context.Context) (T, error)) (T, error) {
	var value any
	err := lockerr.Request(d.Timeout).Do(ctx, func(ctx context.Context) (err error) {
		value, err = d.Transport.Do(ctx, func(ctx context.Context) (any, error) { return f(ctx) })
		return err
	})
	result, _ := value.(T)
	return result, err
}

// exec sends a pipeline. It succeeds if every command has a reply, even an error reply.
func exec(ctx context.Context, pipe redis.Pipeliner) error {
	cmds, err := pipe.Exec(ctx) // a failed connection setup is reported only here
	for _, cmd := range cmds {
		if rediserr.IsReply(cmd.Err()) {
			err = nil
		} else if cmd.Err() != nil {
			return cmd.Err()
		}
	}
	return err
}
