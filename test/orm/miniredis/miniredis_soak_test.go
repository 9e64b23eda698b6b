//go:build soak

package miniredis

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/fence/redisfence"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// A mini is a miniredis with two lock clients: a is opened from a URL, and b uses rdb.
type mini struct {
	*miniredis.Miniredis
	rdb  *redis.Client
	a, b *holdfast.Client
}

func startMini(t *testing.T) mini {
	t.Parallel()
	m := mini{Miniredis: miniredis.RunT(t)}
	m.rdb = redis.NewClient(&redis.Options{Addr: m.Addr()})
	options := holdfast.Options{Timeout: testutil.Timeout}
	var err error
	m.a, err = holdfast.Open(t.Context(), "redis://"+m.Addr(), &options)
	servertest.Check(t, err)
	m.b, err = redisstore.New(m.rdb, &redisstore.Options{Client: options})
	servertest.Check(t, err)
	t.Cleanup(func() {
		servertest.Check(t, errors.Join(m.a.Close(context.Background()), m.b.Close(context.Background()), m.rdb.Close()))
	})
	return m
}

// granted(t)(f()) returns the lease that f acquired, or stops the test.
func granted(t *testing.T) func(*holdfast.Lease, error) *holdfast.Lease {
	return func(lease *holdfast.Lease, err error) *holdfast.Lease {
		t.Helper()
		servertest.Check(t, err)
		return lease
	}
}

// inBackground runs f, and returns a function that waits for it to succeed.
func inBackground(t *testing.T, f func() error) (wait func()) {
	done := make(chan error, 1)
	go func() { done <- f() }()
	return func() {
		t.Helper()
		servertest.Check(t, testutil.Receive(t, "the waiting call", done))
	}
}

func (m mini) awaitWaiters(t *testing.T, name string, n int) {
	t.Helper()
	testutil.Eventually(t, "the waiters are queued", func() bool {
		waiters, err := m.a.Waiters(t.Context(), name)
		servertest.Check(t, err)
		return len(waiters) == n
	})
}

func errorOf[T any](_ T, err error) error { return err }

func doNothing(context.Context, *holdfast.Lease) error { return nil }

func TestMutexExcludesContendingClients(t *testing.T) {
	for name, options := range map[string]*holdfast.MutexOptions{"plain": nil, "fair": {Fair: true}} {
		t.Run(name, func(t *testing.T) {
			m := startMini(t)
			var count atomic.Int64
			increment := func(ctx context.Context, _ *holdfast.Lease) error {
				n := count.Load()
				err := m.rdb.Ping(ctx).Err() // gives a second holder time to read the same number
				count.Store(n + 1)
				return err
			}
			var wg sync.WaitGroup
			for _, c := range []*holdfast.Client{m.a, m.a, m.b, m.b} {
				wg.Go(func() {
					for range 10 {
						if err := c.Mutex("counter", options).Do(t.Context(), increment); err != nil {
							t.Error(err)
						}
					}
				})
			}
			wg.Wait()
			if count.Load() != 40 {
				t.Errorf("40 increments added %d", count.Load())
			}
		})
	}
}

func TestFairWaitersAreServedInOrder(t *testing.T) {
	m, fair := startMini(t), &holdfast.MutexOptions{Fair: true}
	first := granted(t)(m.a.Mutex("job", fair).Lock(t.Context()))
	var tokens [3]int64
	var waits []func()
	for i, c := range []*holdfast.Client{m.b, m.a, m.b} {
		waits = append(waits, inBackground(t, func() error {
			return c.Mutex("job", fair).Do(t.Context(), func(_ context.Context, lease *holdfast.Lease) error {
				tokens[i] = lease.Token()
				return nil
			})
		}))
		m.awaitWaiters(t, "job", i+1)
	}
	servertest.Check(t, first.Unlock())
	for _, wait := range waits {
		wait()
	}
	if tokens[0] <= first.Token() || tokens[1] <= tokens[0] || tokens[2] <= tokens[1] {
		t.Errorf("after the token %d, the waiters got %v", first.Token(), tokens)
	}
}

func TestReadersShareALock(t *testing.T) {
	m, ctx := startMini(t), t.Context()
	a, b := m.a.RWMutex("table", nil), m.b.RWMutex("table", nil)
	first, second := granted(t)(a.TryRLock(ctx)), granted(t)(b.TryRLock(ctx))
	testutil.WantIs(t, "a writer among readers", errorOf(b.TryLock(ctx)), holdfast.ErrHeld)
	var writer *holdfast.Lease
	wait := inBackground(t, func() (err error) {
		writer, err = b.Lock(ctx)
		return err
	})
	m.awaitWaiters(t, "table", 1)
	servertest.Check(t, errors.Join(first.Unlock(), second.Unlock()))
	wait()
	testutil.WantIs(t, "a reader beside a writer", errorOf(a.TryRLock(ctx)), holdfast.ErrHeld)
	servertest.Check(t, writer.Unlock())
}

func TestSemaphoreCountsPermits(t *testing.T) {
	m, ctx := startMini(t), t.Context()
	a, b := m.a.Semaphore("pool", 3, nil), m.b.Semaphore("pool", 3, nil)
	two, one := granted(t)(a.TryAcquire(ctx, 2)), granted(t)(b.TryAcquire(ctx, 1))
	testutil.WantIs(t, "a fourth permit", errorOf(b.TryAcquire(ctx, 1)), holdfast.ErrHeld)
	wait := inBackground(t, func() error { return b.Do(ctx, 2, doNothing) })
	m.awaitWaiters(t, "pool", 1)
	servertest.Check(t, two.Unlock())
	wait()
	servertest.Check(t, one.Unlock())
}

func TestElectionHasOneLeader(t *testing.T) {
	m, ctx := startMini(t), t.Context()
	a, b := m.a.Election("leader", nil), m.b.Election("leader", nil)
	for value, pair := range map[string][2]*holdfast.Election{"a": {a, b}, "b": {b, a}} {
		lease := granted(t)(pair[0].Campaign(ctx, value))
		testutil.WantIs(t, "a second candidate", errorOf(pair[1].TryCampaign(ctx, "other")), holdfast.ErrHeld)
		if leader, err := pair[1].Leader(ctx); err != nil || leader.Value != value || leader.Token != lease.Token() {
			t.Errorf("the leader is %+v, with the error %v; want %q", leader, err, value)
		}
		servertest.Check(t, lease.Unlock())
	}
}

func TestOnceRunsOnceInAPeriod(t *testing.T) {
	m := startMini(t)
	for i, c := range []*holdfast.Client{m.a, m.b} {
		if ran, err := c.Once("report", time.Hour, nil).Do(t.Context(), doNothing); err != nil || ran != (i == 0) {
			t.Errorf("call %d returned %v and the error %v", i+1, ran, err)
		}
	}
}

func TestHoldersAreListed(t *testing.T) {
	m, ctx := startMini(t), t.Context()
	defer granted(t)(m.a.Mutex("a", nil).Lock(ctx)).Unlock()
	defer granted(t)(m.a.RWMutex("b", nil).RLock(ctx)).Unlock()
	defer granted(t)(m.a.Semaphore("c", 2, nil).Acquire(ctx, 1)).Unlock()
	// Another client's lock is listed shortly after it is acquired.
	testutil.Eventually(t, "all three locks are listed", func() bool {
		holders, err := m.b.Holders(ctx)
		servertest.Check(t, err)
		var got []string
		for _, h := range holders {
			got = append(got, h.Name+" "+h.Kind)
		}
		return slices.Equal(got, []string{"a mutex", "b read", "c permit"})
	})
}

func TestFenceRefusesALostLock(t *testing.T) {
	for name, lose := range map[string]func(mini){
		"FastForward": func(m mini) { m.FastForward(time.Hour) },
		"FlushAll":    mini.FlushAll,
	} {
		t.Run(name, func(t *testing.T) {
			m, ctx, options := startMini(t), t.Context(), &holdfast.MutexOptions{TTL: time.Hour}
			old := granted(t)(m.a.Mutex("stock", options).Lock(ctx))
			servertest.Check(t, redisfence.Do(ctx, m.rdb, old, "SET", "items", 1).Err())
			m.FastForward(time.Hour - time.Minute)
			testutil.WantIs(t, "before the loss", errorOf(m.b.Mutex("stock", options).TryLock(ctx)), holdfast.ErrHeld)

			lose(m)
			next := granted(t)(m.b.Mutex("stock", options).TryLock(ctx))
			servertest.Check(t, redisfence.Do(ctx, m.rdb, next, "SET", "items", 2).Err())
			unaware := fence.Token(old.Name(), old.Token()) // The lease may have noticed the loss.
			testutil.WantIs(t, "the former holder's write", redisfence.Do(ctx, m.rdb, unaware, "SET", "items", 3).Err(), fence.ErrStale)
			m.CheckGet(t, "items", "2")
			testutil.WantIs(t, "the former holder's Unlock", old.Unlock(), holdfast.ErrLost)
			servertest.Check(t, next.Unlock())
		})
	}
}

func TestFencedCommandUsesOnlyItsKey(t *testing.T) {
	m, ctx, lease := startMini(t), t.Context(), fence.Token("stock", 1)
	servertest.Check(t, redisfence.Do(ctx, m.rdb, lease, "MSET", "draft", 1).Err())
	testutil.WantIs(t, "RENAME", redisfence.Do(ctx, m.rdb, lease, "RENAME", "draft", "page").Err(), holdfast.ErrInvalid)
	if redisfence.Do(ctx, m.rdb, lease, "FLUSHDB", "ASYNC").Err() == nil {
		t.Error("FLUSHDB has passed")
	}
	m.CheckGet(t, "draft", "1")
	servertest.Check(t, redisfence.Do(ctx, m.rdb, lease, "DEL", "draft").Err())
}

func TestSetErrorReachesTheCaller(t *testing.T) {
	m := startMini(t)
	for _, c := range []*holdfast.Client{m.a, m.b} {
		m.SetError("LOADING the test's own error")
		_, err := c.Mutex("job", nil).TryLock(t.Context())
		if !errors.Is(err, holdfast.ErrRefused) || !strings.Contains(err.Error(), "the test's own error") {
			t.Errorf("TryLock returned %v, want ErrRefused with the server's text", err)
		}
		m.SetError("")
		servertest.Check(t, c.Do(t.Context(), "job", doNothing))
	}
}

// The second client to notice a flush finds what the first has recorded.
func TestClientsLockAfterAFlush(t *testing.T) {
	m := startMini(t)
	for range 3 {
		for _, c := range []*holdfast.Client{m.a, m.b} {
			servertest.Check(t, c.Mutex("k", nil).TryDo(t.Context(), doNothing))
		}
		m.FlushAll()
	}
}

func TestLatchOpensForItsWaiter(t *testing.T) {
	m := startMini(t)
	latch := m.a.Latch("l", nil)
	for range 2 {
		servertest.Check(t, errorOf(latch.Set(t.Context(), 1)))
		wait := inBackground(t, func() error { return m.b.Latch("l", nil).Wait(t.Context()) })
		testutil.Eventually(t, "the waiter listens", func() bool { return len(m.PubSubChannels("*latch*")) > 0 })
		servertest.Check(t, errorOf(latch.CountDown(t.Context())))
		wait()
	}
}
