package contestants

import (
	"context"
	"time"

	"github.com/bsm/redislock"
	"github.com/redis/go-redis/v9"
)

type redislockLocker struct {
	rdb    *redis.Client
	client *redislock.Client
	ttl    time.Duration
}

func openRedislock(_ context.Context, s Settings) (Locker, error) {
	rdb := redis.NewClient(&redis.Options{Addr: Hosts(s.URL)[0]})
	return &redislockLocker{rdb, redislock.New(rdb), s.TTL}, nil
}

func (r *redislockLocker) obtain(ctx context.Context, name string) (*redislock.Lock, error) {
	return r.client.Obtain(ctx, name, r.ttl, &redislock.Options{RetryStrategy: redislock.LinearBackoff(RetryDelay)})
}

func (r *redislockLocker) Lock(ctx context.Context, name string) (func() error, error) {
	l, err := r.obtain(ctx, name)
	if err != nil {
		return nil, err
	}
	return func() error { return l.Release(ctx) }, nil
}

func (r *redislockLocker) LockAll(ctx context.Context, names []string) (func() error, error) {
	l, err := r.client.ObtainMulti(ctx, names, r.ttl, &redislock.Options{RetryStrategy: redislock.LinearBackoff(RetryDelay)})
	if err != nil {
		return nil, err
	}
	return func() error { return l.Release(ctx) }, nil
}

func (r *redislockLocker) LockAndRenew(ctx context.Context, name string, interval time.Duration) (func() error, error) {
	l, err := r.obtain(ctx, name)
	if err != nil {
		return nil, err
	}
	stop := renewEvery(interval, func() error { return l.Refresh(ctx, r.ttl, nil) })
	return func() error {
		stop()
		return l.Release(ctx)
	}, nil
}

func (r *redislockLocker) Close() error { return r.rdb.Close() }
