package main

import (
	"context"
	"crypto/rand"
	_ "embed"
	"fmt"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

//go:embed lua/renew.lua
var renewSource string

var renewScript = redis.NewScript(renewSource)

// batch is the baseline for holding locks. One goroutine renews them all, in batches
// small enough not to block the server for long.
type batch struct {
	*bare
	start sync.Once

	mu   sync.Mutex        // guards held
	held map[string]string // name to owner
}

const batchSize = 500

func openBatch(_ context.Context, s settings) (locker, error) {
	return &batch{bare: newBare(s), held: map[string]string{}}, nil
}

func (b *batch) LockAndRenew(ctx context.Context, name string, interval time.Duration) (func() error, error) {
	b.start.Do(func() { go b.renew(ctx, interval) })
	owner := rand.Text()
	if err := b.acquire(ctx, name, owner); err != nil {
		return nil, err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.held[name] = owner
	return func() error {
		b.mu.Lock()
		delete(b.held, name)
		b.mu.Unlock()
		return releaseError(releaseScript.Run(ctx, b.rdb, []string{name}, owner))
	}, nil
}

func (b *batch) renew(ctx context.Context, interval time.Duration) {
	for range time.Tick(interval) {
		b.mu.Lock()
		names := slices.Collect(maps.Keys(b.held))
		args := make(map[string]string, len(names))
		maps.Copy(args, b.held)
		b.mu.Unlock()
		for chunk := range slices.Chunk(names, batchSize) {
			argv := []any{b.ttl.Milliseconds()}
			for _, name := range chunk {
				argv = append(argv, args[name])
			}
			if err := renewScript.Run(ctx, b.rdb, chunk, argv...).Err(); err != nil {
				fmt.Fprintln(os.Stderr, "renew:", err)
			}
		}
	}
}
