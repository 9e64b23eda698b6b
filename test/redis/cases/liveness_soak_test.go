//go:build soak && unix

package cases

import (
	"context"
	"fmt"
	"sync"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/harness/scenario"
)

func TestB031HoldAlwaysHasTTL(t *testing.T) {
	t.Parallel()
	inRedis(t, "sampled", everyStepHasTTL)
}

// everyStepHasTTL samples a key's TTL while the lock is acquired, extended,
// released, kept for a minimum hold and revoked.
func everyStepHasTTL(e *env) {
	a, b := e.Client(), e.Client()
	ctx, stop := context.WithCancel(context.Background())
	var watch sync.WaitGroup
	defer watch.Wait()
	defer stop() // also stops the sampler if the test fails
	watch.Go(func() {
		for ctx.Err() == nil {
			if e.redis.pttl(e.redis.key("k")) == -1 {
				e.Error("key exists without a TTL")
			}
		}
	})
	for range e.Rounds(5, 500) {
		l := a.Lock("k", e.TTL(8))
		p := b.StartLock(context.Background(), "k", e.TTLWait(8, 60))
		e.NoErr(l.Extend(context.Background(), e.Sec(9)))
		e.Unlock(l)
		e.Unlock(p.Acquired(e.Sec(4)))
		e.Unlock(a.Lock("k", &holdfast.MutexOptions{TTL: e.Sec(8), AtLeast: e.Sec(1)}))
		l = a.Lock("k", e.TTL(8))
		h, err := b.Holder(context.Background(), "k")
		e.NoErr(err)
		e.NoErr(b.Revoke(context.Background(), h, nil))
		e.Unlock(l)
	}
}

func TestB043DefaultsExpire(t *testing.T) {
	t.Parallel()
	inOwnRedis(t, "process redis", redistest.Spec{Clock: true}, func(e *env) {
		a, b := e.Process(), e.Client()
		a.Want("ok", "lock k 0s")
		if left := e.Holding("k").Left; left <= 0 || left > scenario.DefaultTTL {
			e.Errorf("hold has %v left, want at most the default TTL", left)
		}
		a.Kill()
		b.WantErrHeld("k")
		e.redis.Skew(scenario.DefaultTTL) // expire the hold without waiting
		e.Unlock(b.Lock("k", nil))
	})
}

func TestB045WaitersDoNotStarveTheRelease(t *testing.T) {
	t.Parallel()
	for _, size := range []int{1, 2} {
		inRedis(t, fmt.Sprint("pool of ", size), func(e *env) { waitInPool(e, size) })
	}
}

// waitInPool has two clients share a small connection pool while one waits for many
// locks that the other holds.
func waitInPool(e *env, size int) {
	rdb := redis.NewClient(&redis.Options{Addr: e.redis.addr, PoolSize: size, MaxRetries: -1, DialerRetries: 1, ContextTimeoutEnabled: true})
	e.Cleanup(func() { _ = rdb.Close() })
	a, b := e.ClientFor(e.redis.newStore(e, rdb), &holdfast.Options{}).WarmUp(), e.ClientFor(e.redis.newStore(e, rdb), &holdfast.Options{}).WarmUp()
	var held []*holdfast.Lease
	var all []*scenario.PendingLock
	for i := range 50 {
		name := fmt.Sprint("k", i)
		held = append(held, a.Lock(name, e.TTL(60)))
		all = append(all, b.StartWaiter(context.Background(), name, e.TTLWait(60, 100)))
	}
	for i, l := range held {
		e.Unlock(l)
		e.Unlock(all[i].Acquired(e.Sec(4)))
	}
}
