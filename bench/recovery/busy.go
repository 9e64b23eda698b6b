package main

import (
	"context"
	"testing"
	"time"

	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	_ "github.com/holdfast-go/holdfast/store/redisstore"
)

const (
	name    = "busy"
	clients = 4
	work    = 20 * time.Millisecond
)

// A deployment says where the clients find the servers.
type deployment struct {
	url     string
	options redis.UniversalOptions
}

// A turn calls f under the lock, with the start of the owner's name on the server.
type turn func(ctx context.Context, f func(owner string)) error

func open(tb testing.TB, url string) *holdfast.Client {
	c, err := holdfast.Open(context.Background(), url, nil)
	servertest.Check(tb, err)
	tb.Cleanup(func() { _ = c.Close(context.Background()) })
	return c
}

func openHoldfast(tb testing.TB, d deployment) turn {
	c := open(tb, d.url)
	return func(ctx context.Context, f func(string)) error {
		return c.Do(ctx, name, func(context.Context, *holdfast.Lease) error {
			f(c.ID())
			return nil
		})
	}
}

func openRedsync(tb testing.TB, d deployment) turn {
	rdb := redis.NewUniversalClient(&d.options)
	tb.Cleanup(func() { _ = rdb.Close() })
	m := redsync.New(goredis.NewPool(rdb)).NewMutex(name, redsync.WithExpiry(30*time.Second), redsync.WithRetryDelay(5*time.Millisecond))
	return func(ctx context.Context, f func(string)) error {
		if err := m.LockContext(ctx); err != nil {
			return err
		}
		f(m.Value())
		_, err := m.Unlock()
		time.Sleep(5 * time.Millisecond) // It has no queue, so the others would rarely get a turn.
		return err
	}
}
