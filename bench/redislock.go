package main

import (
	"context"
	"time"

	"github.com/bsm/redislock"
	"github.com/redis/go-redis/v9"
)

func redislockContestants() []contestant {
	return []contestant{
		{
			name: "redislock", workloads: "W1 W2 W4 W5 W6",
			description:  "github.com/bsm/redislock, retrying every 100 ms as its example does",
			pollInterval: 100 * time.Millisecond, open: openRedislock(100 * time.Millisecond),
		},
		{
			name: "redislock-5ms", workloads: "W4",
			description:  "redislock, retrying every 5 ms",
			pollInterval: 5 * time.Millisecond, open: openRedislock(5 * time.Millisecond),
		},
	}
}

type redislockLocker struct {
	rdb    *redis.Client
	client *redislock.Client
	ttl    time.Duration
	delay  time.Duration
}

func openRedislock(delay time.Duration) func(context.Context, settings) (locker, error) {
	return func(_ context.Context, s settings) (locker, error) {
		rdb := redis.NewClient(&redis.Options{Addr: s.Addr})
		return &redislockLocker{rdb, redislock.New(rdb), s.TTL, delay}, nil
	}
}

func (r *redislockLocker) obtain(ctx context.Context, name string) (*redislock.Lock, error) {
	return r.client.Obtain(ctx, name, r.ttl, &redislock.Options{RetryStrategy: redislock.LinearBackoff(r.delay)})
}

func (r *redislockLocker) Lock(ctx context.Context, name string) (func() error, error) {
	l, err := r.obtain(ctx, name)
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
