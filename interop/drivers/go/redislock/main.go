// Command redislock is the interop driver for bsm/redislock.
package main

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/bsm/redislock"
	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/interop/drivers/go/serve"
)

// retryInterval is how often a waiter polls. The library has no default.
const retryInterval = 50 * time.Millisecond

func main() {
	client := redislock.New(redis.NewClient(&redis.Options{Addr: os.Args[1]}))
	serve.Run(serve.Library{
		Name: "bsm/redislock", Module: "github.com/bsm/redislock",
		Open: func(name string) serve.Lock { return &lock{client: client, name: name} },
	})
}

type lock struct {
	client *redislock.Client
	name   string
	held   *redislock.Lock
}

func (l *lock) Try(ttl time.Duration) (bool, int64, error) {
	return l.acquire(context.Background(), ttl, redislock.NoRetry())
}

func (l *lock) Acquire(ttl, wait time.Duration) (bool, int64, error) {
	if wait < 0 {
		wait = 24 * time.Hour // without a deadline, the library waits for only one TTL
	}
	ctx, cancel := context.WithTimeout(context.Background(), wait)
	defer cancel()
	return l.acquire(ctx, ttl, redislock.LinearBackoff(retryInterval))
}

func (l *lock) acquire(ctx context.Context, ttl time.Duration, retry redislock.RetryStrategy) (bool, int64, error) {
	if ttl == 0 {
		ttl = 30 * time.Second // the library has no default
	}
	held, err := l.client.Obtain(ctx, l.name, ttl, &redislock.Options{RetryStrategy: retry})
	if errors.Is(err, redislock.ErrNotObtained) || ctx.Err() != nil {
		return false, 0, nil
	}
	if err == nil {
		l.held = held
	}
	return err == nil, 0, err
}

func (l *lock) Unlock() error { return l.held.Release(context.Background()) }

func (l *lock) Extend(ttl time.Duration) error {
	return l.held.Refresh(context.Background(), ttl, nil)
}
