package main

import (
	"context"
	"crypto/rand"
	_ "embed"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"
)

var (
	//go:embed lua/acquire.lua
	acquireSource string
	//go:embed lua/release.lua
	releaseSource string

	acquireScript = redis.NewScript(acquireSource)
	releaseScript = redis.NewScript(releaseSource)
)

var (
	errHeld = errors.New("lock is held")
	errLost = errors.New("lock was lost")
)

func bareContestants() []contestant {
	return []contestant{
		{
			name: "bare", workloads: "W1 W2",
			description: "no library: one script that sets the key and one that compares and deletes it, sent with go-redis",
			open:        func(_ context.Context, s settings) (locker, error) { return newBare(s), nil },
		},
		{
			name: "bare-holdfast", workloads: "W1 W2",
			description: "no library: the two scripts of Holdfast with the same arguments, sent with go-redis",
			open:        openReplay,
		},
		{
			name: "bare-pubsub", workloads: "W4 W6",
			description: "like bare; waiters queue within their process, and the release script publishes a message",
			open:        openPubsub,
		},
		{
			name: "bare-batch", workloads: "W5",
			description: "like bare; one goroutine renews all locks, 500 per script call",
			open:        openBatch,
		},
	}
}

// bare is the baseline for locking. It sends the minimum of two requests per cycle.
type bare struct {
	rdb *redis.Client
	ttl time.Duration
}

func newBare(s settings) *bare {
	return &bare{rdb: redis.NewClient(&redis.Options{Addr: s.Addr}), ttl: s.TTL}
}

func (b *bare) Lock(ctx context.Context, name string) (func() error, error) {
	owner := rand.Text()
	if err := b.acquire(ctx, name, owner); err != nil {
		return nil, err
	}
	return func() error { return releaseError(releaseScript.Run(ctx, b.rdb, []string{name}, owner)) }, nil
}

func (b *bare) acquire(ctx context.Context, name, owner string) error {
	err := acquireScript.Run(ctx, b.rdb, []string{name}, owner, b.ttl.Milliseconds()).Err()
	if errors.Is(err, redis.Nil) {
		return errHeld
	}
	return err
}

func releaseError(reply *redis.Cmd) error {
	n, err := reply.Int()
	if err == nil && n == 0 {
		return errLost
	}
	return err
}

func (b *bare) Close() error { return b.rdb.Close() }
