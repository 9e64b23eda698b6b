package docs

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// This file holds the manual's Go blocks and the tests that run them.

// This one needs the reader's server, so it is only compiled.
var _ = withOwnClient

func withOwnClient(addr string) (*holdfast.Client, error) {
	rdb := redis.NewClient(&redis.Options{
		Addr:                  addr,
		ContextTimeoutEnabled: true, // saves a goroutine per request
		PipelinePoolSize:      -1,   // saves the connections of a second pool
	})
	return redisstore.New(rdb, &redisstore.Options{Prefix: "app:"})
}

func work(ctx context.Context, locks *holdfast.Client, steps []func(context.Context) error) error {
	err := locks.Do(ctx, "lock:steps", func(ctx context.Context, lease *holdfast.Lease) error {
		for _, step := range steps {
			if err := lease.Check(); err != nil {
				return err
			}
			if err := step(ctx); err != nil {
				return err
			}
		}
		return nil
	})
	if errors.Is(err, holdfast.ErrLost) {
		return fmt.Errorf("the last step may be incomplete: %w", err)
	}
	return err
}

func TestWorkStopsWhenTheNetworkFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // runs in virtual time
		lab := holdfasttest.New()
		defer lab.Close()
		worker, rival := lab.Client(nil), lab.Client(nil)

		started := 0
		step := func(ctx context.Context) error {
			if started++; started == 2 {
				worker.Partition()
				<-ctx.Done() // blocks until the lease's deadline
			}
			return nil
		}
		err := work(t.Context(), worker.Client, []func(context.Context) error{step, step, step})
		if !errors.Is(err, holdfast.ErrLost) {
			t.Errorf("work returned %v, want ErrLost", err)
		}
		if started != 2 {
			t.Errorf("%d steps started, want 2", started)
		}
		if _, err := rival.Mutex("lock:steps", nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrHeld) {
			t.Errorf("TryLock within the margin returned %v, want ErrHeld", err)
		}
	})
}
