// Command redsync is the interop driver for redsync.
package main

import (
	"context"
	"errors"
	"os"
	"strings"
	"time"

	"github.com/go-redsync/redsync/v4"
	pool "github.com/go-redsync/redsync/v4/redis"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/interop/drivers/go/serve"
)

func main() {
	var pools []pool.Pool
	for addr := range strings.SplitSeq(os.Args[1], ",") { // no retries, because redsync waits even for dead servers
		pools = append(pools, goredis.NewPool(redis.NewClient(&redis.Options{Addr: addr, MaxRetries: -1, DialerRetries: 1})))
	}
	rs := redsync.New(pools...)
	serve.Run(serve.Library{
		Name: "redsync", Module: "github.com/go-redsync/redsync/v4",
		Open: func(name string) serve.Lock { return &lock{rs: rs, name: name} },
	})
}

// longTimeout raises the request timeout from 5% to 20% of the TTL, for busy machines.
var longTimeout = redsync.WithTimeoutFactor(0.2)

type lock struct {
	rs   *redsync.Redsync
	name string
	held *redsync.Mutex
}

func (l *lock) Try(ttl time.Duration) (bool, int64, error) { return l.acquire(ttl, 1, -1) }

func (l *lock) Acquire(ttl, wait time.Duration) (bool, int64, error) {
	return l.acquire(ttl, 1<<30, wait)
}

func (l *lock) acquire(ttl time.Duration, tries int, wait time.Duration) (bool, int64, error) {
	options := []redsync.Option{redsync.WithTries(tries), longTimeout}
	if ttl > 0 {
		options = append(options, redsync.WithExpiry(ttl))
	}
	ctx := context.Background()
	if wait >= 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, wait)
		defer cancel()
	}
	m := l.rs.NewMutex(l.name, options...)
	err := m.LockContext(ctx)
	var taken *redsync.ErrTaken
	if errors.As(err, &taken) || errors.Is(err, redsync.ErrFailed) || ctx.Err() != nil {
		return false, 0, nil
	}
	if err == nil {
		l.held = m
	}
	return err == nil, 0, err
}

func (l *lock) Unlock() error {
	return toError(l.held.Unlock())
}

// Extend creates a new mutex with the same value, because a mutex's TTL is fixed.
func (l *lock) Extend(ttl time.Duration) error {
	l.held = l.rs.NewMutex(l.name, redsync.WithExpiry(ttl), redsync.WithValue(l.held.Value()), longTimeout)
	return toError(l.held.Extend())
}

func toError(ok bool, err error) error {
	if err == nil && !ok {
		return errors.New("not held")
	}
	return err
}
