package contestants

import (
	"context"
	"errors"
	"time"

	"github.com/go-redsync/redsync/v4"
	redsyncredis "github.com/go-redsync/redsync/v4/redis"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"
)

type redsyncLocker struct {
	clients []*redis.Client // one for each server
	rs      *redsync.Redsync
	options []redsync.Option
}

// unlimitedTries replaces the default of 32, which the workloads would exceed.
const unlimitedTries = 1 << 30

func openRedsync(_ context.Context, s Settings) (Locker, error) {
	r, pools := &redsyncLocker{}, []redsyncredis.Pool{}
	for _, addr := range Hosts(s.URL) {
		rdb := redis.NewClient(&redis.Options{Addr: addr})
		r.clients, pools = append(r.clients, rdb), append(pools, goredis.NewPool(rdb))
	}
	r.options = []redsync.Option{redsync.WithExpiry(s.TTL), redsync.WithTries(unlimitedTries), redsync.WithRetryDelay(RetryDelay)}
	r.rs = redsync.New(pools...)
	return r, nil
}

func (r *redsyncLocker) Lock(ctx context.Context, name string) (func() error, error) {
	m := r.rs.NewMutex(name, r.options...)
	if err := m.LockContext(ctx); err != nil {
		return nil, err
	}
	return func() error {
		_, err := m.UnlockContext(ctx)
		return err
	}, nil
}

func (r *redsyncLocker) LockAndRenew(ctx context.Context, name string, interval time.Duration) (func() error, error) {
	m := r.rs.NewMutex(name, r.options...)
	if err := m.LockContext(ctx); err != nil {
		return nil, err
	}
	stop := renewEvery(interval, func() error {
		_, err := m.ExtendContext(ctx)
		return err
	})
	return func() error {
		stop()
		_, err := m.UnlockContext(ctx)
		return err
	}, nil
}

func (r *redsyncLocker) Close() (err error) {
	for _, rdb := range r.clients {
		err = errors.Join(err, rdb.Close())
	}
	return err
}
