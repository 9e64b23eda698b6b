//go:build unix

package cases_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
)

// expiresWithin reports whether name is free or its hold expires within ttl.
func (e *env) expiresWithin(name string, ttl time.Duration) bool {
	h := e.holding(name)
	return h == nil || h.Left > 0 && h.Left <= ttl
}

// A client that crashes during an acquire never leaves a hold without a TTL.
func TestB031HoldAlwaysHasTTL(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.client(), e.client()
		a.net.Next(drivertest.Try, drivertest.Fault{LoseReply: true})
		p := a.startLock(context.Background(), "k", e.ttl(10))
		e.eventually(e.sec(1), "the request arrives", func() bool { return e.held("k") })
		a.net.Partition(nil)
		waiting := b.startWaiter(context.Background(), "k", e.ttl(10))
		e.consistently(e.sec(5), "the hold has a TTL", func() bool { return e.expiresWithin("k", e.sec(10)) })
		e.unlock(waiting.acquired(e.sec(5)))
		_, err := p.result(e.sec(20))
		e.wantErr(err, holdfast.ErrUnavailable)
	})
	eachProcess(t, "process", func(e *env) {
		b := e.client()
		n := scaled(e, 10, 500)
		for i := range n {
			a := e.process()
			a.call("pid -") // wait until the process is ready
			a.send("lock k%d %v", i, e.sec(10))
			e.sleep(rand.N(2 * time.Millisecond))
			a.kill()
			if name := fmt.Sprint("k", i); !e.expiresWithin(name, e.sec(10)) {
				e.Fatalf("after the kill: %+v", e.holding(name))
			}
		}
		for i := range n {
			e.unlock(b.startLock(context.Background(), fmt.Sprint("k", i), e.ttl(10)).acquired(e.sec(10)))
		}
	})
	inRedis(t, "sampled", everyStepHasTTL)
}

// everyStepHasTTL samples a key's TTL while the lock is acquired, extended,
// released, kept for a minimum hold and revoked.
func everyStepHasTTL(e *env) {
	a, b := e.client(), e.client()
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
	for range scaled(e, 5, 500) {
		l := a.lock("k", e.ttl(8))
		p := b.startLock(context.Background(), "k", e.ttlWait(8, 60))
		e.noErr(l.Extend(context.Background(), e.sec(9)))
		e.unlock(l)
		e.unlock(p.acquired(e.sec(4)))
		e.unlock(a.lock("k", &holdfast.MutexOptions{TTL: e.sec(8), AtLeast: e.sec(1)}))
		l = a.lock("k", e.ttl(8))
		h, err := b.Holder(context.Background(), "k")
		e.noErr(err)
		e.noErr(b.Revoke(context.Background(), h, nil))
		e.unlock(l)
	}
}

// A crashed or hung waiter does not block later waiters.
func TestB035DeadWaiterBlocksNobody(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b, c := e.client(), e.client(), e.client()
		la := a.lock("k", e.ttl(10))
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		b.startWaiter(ctx, "k", e.ttl(10))
		b.net.Partition(nil)
		p := c.startWaiter(context.Background(), "k", e.ttlWait(10, 30))
		e.unlock(la)
		delay := e.sec(1)
		if e.redis != nil { // b is still subscribed, so the lock is handed to it for its TTL
			delay = e.sec(10)
		}
		e.unlock(p.acquired(delay))
	})
	for name, end := range map[string]func(*process){"killed": (*process).kill, "frozen": (*process).freeze} {
		eachProcess(t, name, func(e *env) {
			a, b, c := e.client(), e.process(), e.client()
			la := a.lock("k", e.ttl(10))
			b.send("lock k %v", e.sec(10))
			e.eventually(e.sec(5), "b waits", func() bool { return e.waiters("k") == 1 })
			end(b)
			p := c.startWaiter(context.Background(), "k", e.ttlWait(10, 30))
			e.unlock(la)
			e.unlock(p.acquired(e.sec(10)))
		})
	}
}

// If the reply to an acquire is lost, either a retry recovers the hold, or the
// caller gets an error and no lease and the hold is released in the background.
func TestB037LostAcquireReply(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.coldClient(), e.client()
		a.net.Next(drivertest.Try, drivertest.Fault{LoseReply: true})
		l, err := a.Mutex("k", e.ttl(30)).Lock(context.Background())
		e.wantErr(err, holdfast.ErrUnavailable)
		e.wantNotErr(err, holdfast.ErrHeld)
		e.wantErr(l.Unlock(), holdfast.ErrNotHeld)
		e.unlock(b.startLock(context.Background(), "k", e.ttlWait(30, 5)).acquired(e.sec(5)))
	})
	t.Run("retry", func(t *testing.T) { eachNetwork(t, retryRecoversHold) })
	inRedis(t, "tcp", func(e *env) {
		a, b := e.linkedClient(), e.client()
		var l *holdfast.Lease
		var err error
		a.withLostReply(drivertest.Try, "k", func() { l, err = a.Mutex("k", e.ttl(30)).TryLock(context.Background()) })
		e.wantErr(err, holdfast.ErrUnavailable)
		e.wantNotErr(err, holdfast.ErrHeld)
		e.wantErr(l.Unlock(), holdfast.ErrNotHeld)
		e.unlock(b.startLock(context.Background(), "k", e.ttlWait(30, 5)).acquired(e.sec(5)))
	})
}

// retryRecoversHold checks that a client that has reached its store before retries
// with the same owner ID.
func retryRecoversHold(e *env, a *client) {
	b := e.client()
	var l *holdfast.Lease
	a.withLostReply(drivertest.Try, "k", func() { l = a.lock("k", e.ttl(30)) })
	if got, want := l.Token(), e.hold("k", 0).Token; got != want {
		e.Errorf("the lease has token %d, the store %d", got, want)
	}
	b.wantErrHeld("k")
	e.unlock(l)
	e.unlock(b.startLock(context.Background(), "k", e.ttlWait(30, 5)).acquired(e.sec(5)))
}

// defaultTTL is the documented default.
const defaultTTL = 30 * time.Second

// The default options set a TTL, so a crashed holder does not block others forever.
func TestB043DefaultsExpire(t *testing.T) {
	t.Parallel()
	inMemory(t, func(e *env) {
		a, b := e.client(), e.client()
		a.lock("k", nil)
		a.net.Partition(nil)
		b.startLock(context.Background(), "k", nil).acquired(defaultTTL)
	})
	inSQLite(t, "process", func(e *env) {
		a, b := e.process(), e.client()
		a.must("lock k 0s") // zero selects the default TTL
		if left := e.holding("k").Left; left <= 0 || left > defaultTTL {
			e.Errorf("hold has %v left, want at most the default TTL", left)
		}
		p := b.startWaiter(context.Background(), "k", nil)
		a.kill()
		e.unlock(p.acquired(e.sec(1))) // SQLite detects the exit before the TTL expires
	})
	inOwnRedis(t, "process redis", redistest.Spec{Clock: true}, func(e *env) {
		a, b := e.process(), e.client()
		a.must("lock k 0s")
		if left := e.holding("k").Left; left <= 0 || left > defaultTTL {
			e.Errorf("hold has %v left, want at most the default TTL", left)
		}
		a.kill()
		b.wantErrHeld("k")
		e.redis.Skew(defaultTTL) // expire the hold without waiting
		e.unlock(b.lock("k", nil))
	})
}

// Waiters do not occupy resources that the holder needs to release the lock.
func TestB045WaitersDoNotStarveTheRelease(t *testing.T) {
	eachStore(t, func(e *env) {
		a := e.client()
		l := a.lock("k", e.ttl(30))
		var all []*pendingLock
		for range 50 {
			all = append(all, a.startLock(context.Background(), "k", e.ttlWait(30, 100)))
		}
		e.sleep(e.sec(1))
		start := time.Now()
		e.unlock(l)
		if took := time.Since(start); e.virtual && took > e.sec(1)+e.slack/4 {
			e.Errorf("the release took %v", took)
		}
		for range all {
			e.unlock(nextAcquired(e, &all))
		}
	})
	for _, size := range []int{1, 2} {
		inRedis(t, fmt.Sprint("pool of ", size), func(e *env) { waitInPool(e, size) })
	}
}

// waitInPool has two clients share a small connection pool while one waits for many
// locks that the other holds.
func waitInPool(e *env, size int) {
	rdb := redis.NewClient(&redis.Options{Addr: e.redis.addr, PoolSize: size, MaxRetries: -1, DialerRetries: 1, ContextTimeoutEnabled: true})
	e.Cleanup(func() { _ = rdb.Close() })
	a, b := e.clientFor(e.redis.newStore(e, rdb), &holdfast.Options{}).warmUp(), e.clientFor(e.redis.newStore(e, rdb), &holdfast.Options{}).warmUp()
	var held []*holdfast.Lease
	var all []*pendingLock
	for i := range 50 {
		name := fmt.Sprint("k", i)
		held = append(held, a.lock(name, e.ttl(60)))
		all = append(all, b.startWaiter(context.Background(), name, e.ttlWait(60, 100)))
	}
	for i, l := range held {
		e.unlock(l)
		e.unlock(all[i].acquired(e.sec(4)))
	}
}

// nextAcquired waits for one of the calls to acquire the lock and removes it from
// all.
func nextAcquired(e *env, all *[]*pendingLock) *holdfast.Lease {
	e.Helper()
	var l *holdfast.Lease
	e.eventually(e.sec(10), fmt.Sprintf("one of %d waiters gets the lock", len(*all)), func() bool {
		for i, p := range *all {
			select {
			case <-p.done:
				l = p.acquired(0)
				*all = append((*all)[:i:i], (*all)[i+1:]...)
				return true
			default:
			}
		}
		return false
	})
	return l
}

// A waiter does not miss a release that happens between its failed attempt and the
// start of its wait.
func TestB033WakeUpBeforeTheWait(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.client(), e.client()
		la := a.lock("k", e.ttl(300))
		b.net.Next(drivertest.Wait, drivertest.Fault{Before: e.sec(1)})
		p := b.startWaiter(context.Background(), "k", e.ttlWait(10, 60))
		e.unlock(la) // while b's Wait request is in flight
		start := time.Now()
		e.unlock(p.acquired(e.sec(1)))
		if took := time.Since(start); e.virtual && took > e.sec(1)+e.slack {
			e.Errorf("b waited %v for a free lock", took)
		}
	})
}

// A release that fails on the network can be retried by the caller and is also
// retried in the background.
func TestB041UnlockDuringPartition(t *testing.T) {
	eachNetwork(t, func(e *env, a *client) {
		b := e.client()
		l := a.lock("k", e.ttl(30))
		a.disconnect()
		e.wantErr(l.Unlock(), holdfast.ErrUnavailable)
		if !e.held("k") {
			e.Error("test is ineffective: the release reached the store despite the partition")
		}
		a.heal()
		e.noErr(l.Unlock())
		e.unlock(b.startLock(context.Background(), "k", e.ttl(30)).acquired(e.sec(2)))

		l = a.lock("k", e.ttl(30)) // this time the caller does not retry
		a.disconnect()
		e.wantErr(l.Unlock(), holdfast.ErrUnavailable)
		a.heal()
		e.unlock(b.startLock(context.Background(), "k", e.ttl(30)).acquired(e.sec(2)))
	})
}
