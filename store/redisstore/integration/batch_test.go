package integration

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// TestBatching checks that calls are queued while the maximum number of requests is in
// flight, and are then sent in batches. A call that times out in the queue is never
// sent.
func TestBatching(t *testing.T) {
	t.Parallel()
	e := newFaultEnv(t, batchingConfig)
	var trips roundTripCounter
	e.rdb.AddHook(&trips)
	e.warmUp()
	e.link.HoldReplies(e.acquireSHA)
	var calls sync.WaitGroup
	lock := func(name string, o holdfast.MutexOptions) {
		calls.Go(func() {
			o.TTL = time.Hour
			if _, err := e.client.Mutex(name, &o).Lock(t.Context()); err != nil {
				t.Errorf("Lock: %v", err)
			}
		})
	}
	for i := range testhook.MinInFlight {
		name := fmt.Sprint("first:", i)
		lock(name, holdfast.MutexOptions{})
		e.link.WaitRequest(t, e.prefix+name)
	}
	const more = 100
	for i := range more {
		lock(fmt.Sprint("more:", i), holdfast.MutexOptions{})
	}
	testutil.Eventually(e, "all calls are queued", func() bool { return testhook.QueuedCalls(e.store) == more })
	short := &holdfast.MutexOptions{TTL: 600 * time.Millisecond} // the request timeout is a third of the TTL
	_, err := e.client.Mutex("short", short).TryLock(t.Context())
	if !errors.Is(err, holdfast.ErrUnavailable) || errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("queued TryLock: %v, want %v", err, holdfast.ErrUnavailable)
	}
	if n := len(e.link.Requests(e.prefix + "more:")); n > 0 {
		t.Errorf("%d requests were sent beyond the in-flight limit", n)
	}
	if n := len(e.link.Requests(e.prefix + "short")); n > 0 {
		t.Error("a call that timed out in the queue was sent")
	}
	trips.n.Store(0)
	e.link.Heal()
	calls.Wait()
	if n := trips.n.Load(); n > testhook.MinInFlight {
		t.Errorf("%d round trips for %d locks, want at most %d", n, more, testhook.MinInFlight)
	}
	if n := e.link.Connections(); n > testhook.MinInFlight+1 { // plus the pub/sub connection
		t.Errorf("%d connections for %d locks at once, want at most %d", n, more, testhook.MinInFlight+1)
	}
}

// TestBatchResults checks that each call in a batch gets its own result, even after
// SCRIPT FLUSH.
func TestBatchResults(t *testing.T) {
	t.Parallel()
	e := newFaultEnv(t, batchingConfig)
	e.warmUp()
	e.Do("LPUSH", e.prefix+"list", "data")
	e.noError(e.other.Mutex("held", nil).Lock(t.Context()))
	e.link.HoldReplies(e.acquireSHA)
	var calls sync.WaitGroup
	for i := range testhook.MinInFlight {
		name := fmt.Sprint("first:", i)
		calls.Go(func() { e.noError(e.client.Mutex(name, longTTL).Lock(t.Context())) })
		e.link.WaitRequest(t, e.prefix+name)
	}
	want := map[string]error{"free": nil, "list": holdfast.ErrKind, "held": holdfast.ErrHeld, "free too": nil}
	for name, want := range want {
		calls.Go(func() {
			if _, err := e.client.Mutex(name, longTTL).TryLock(t.Context()); !errors.Is(err, want) {
				t.Errorf("TryLock of %q: %v, want %v", name, err, want)
			}
		})
	}
	testutil.Eventually(e, "all calls are queued", func() bool { return testhook.QueuedCalls(e.store) == len(want) })
	e.Do("SCRIPT", "FLUSH")
	e.link.Heal()
	calls.Wait()
}

// TestBatchDeadlines checks that each call in a batch keeps its own deadline.
func TestBatchDeadlines(t *testing.T) {
	t.Parallel()
	e := newFaultEnv(t, batchingConfig)
	e.warmUp()
	e.link.HoldReplies(e.acquireSHA)
	var first, shortCalls sync.WaitGroup
	for i := range testhook.MinInFlight {
		name := fmt.Sprint("first:", i)
		first.Go(func() { e.noError(e.client.Mutex(name, longTTL).Lock(t.Context())) })
		e.link.WaitRequest(t, e.prefix+name)
	}
	for i := range 10 {
		shortCalls.Go(func() { // the request timeout is a third of the TTL
			_, err := e.client.Mutex(fmt.Sprint("short-ttl:", i), &holdfast.MutexOptions{TTL: 2 * time.Second}).TryLock(t.Context())
			if !errors.Is(err, holdfast.ErrUnavailable) {
				t.Errorf("TryLock without a reply: %v, want %v", err, holdfast.ErrUnavailable)
			}
		})
	}
	longCall := async(func() error {
		_, err := e.client.Mutex("long-ttl", longTTL).TryLock(t.Context())
		return err
	})
	e.link.HoldReplies("long-ttl", "short-ttl") // forwards the replies to the first calls
	first.Wait()
	shortCalls.Wait()
	e.link.Resume()
	e.must(testutil.Receive(e, "TryLock", longCall))
}

// TestRenewalBypassesQueue checks that a renewal succeeds while the maximum number of
// requests is in flight and stuck.
func TestRenewalBypassesQueue(t *testing.T) {
	t.Parallel()
	e := newFaultEnv(t, batchingConfig)
	e.warmUp()
	held := e.acquire("held", waitTimeout) // the request timeout is a third of the TTL
	e.link.HoldReplies(e.acquireSHA)
	var stuck sync.WaitGroup
	for i := range testhook.MinInFlight {
		name := fmt.Sprint("stuck:", i)
		stuck.Go(func() { e.noError(e.client.Mutex(name, longTTL).Lock(t.Context())) })
		e.link.WaitRequest(t, e.prefix+name)
	}
	if err := held.Extend(t.Context(), time.Hour); err != nil {
		t.Errorf("Extend behind stuck requests: %v", err)
	}
	e.link.Resume()
	stuck.Wait()
}

// batchingConfig is a user-supplied client that honors context deadlines and does not
// retry.
var batchingConfig = faultConfig{timeout: waitTimeout, userClient: &redis.Options{ContextTimeoutEnabled: true, MaxRetries: -1, PipelinePoolSize: -1, ReadTimeout: waitTimeout}}

// A roundTripCounter is a go-redis hook that counts the commands and pipelines that run
// scripts. It ignores go-redis's own commands, such as connection setup.
type roundTripCounter struct{ n atomic.Int32 }

func (c *roundTripCounter) count(cmds ...redis.Cmder) {
	if slices.ContainsFunc(cmds, func(cmd redis.Cmder) bool { return strings.HasPrefix(cmd.Name(), "eval") }) {
		c.n.Add(1)
	}
}

func (c *roundTripCounter) DialHook(next redis.DialHook) redis.DialHook { return next }

func (c *roundTripCounter) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		c.count(cmd)
		return next(ctx, cmd)
	}
}

func (c *roundTripCounter) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		c.count(cmds...)
		return next(ctx, cmds)
	}
}

func TestRecordsShareRoundTrips(t *testing.T) {
	t.Parallel()
	e := newFaultEnv(t, batchingConfig)
	e.warmUp()
	e.link.HoldReplies(e.acquireSHA)
	var calls sync.WaitGroup
	for i := range testhook.MinInFlight {
		name := fmt.Sprint("first:", i)
		calls.Go(func() { _, _ = e.client.Mutex(name, nil).TryLock(t.Context()) })
		e.link.WaitRequest(t, e.prefix+name)
	}
	const writes = 40
	for i := range int64(writes) {
		calls.Go(func() {
			p := driver.Put{Name: fmt.Sprint("job:", i), Version: i + 1, TTL: time.Hour}
			if v, err := e.store.Put(t.Context(), p); err != nil || v.Version != p.Version {
				t.Errorf("Put = %+v, %v; want version %d", v, err, p.Version)
			}
		})
	}
	ctx, cancel := context.WithCancel(t.Context())
	canceled := async(func() error { _, err := e.store.Get(ctx, "canceled"); return err })
	testutil.Eventually(e, "all calls are queued for a batch", func() bool { return testhook.QueuedCalls(e.store) == writes+1 })
	cancel()
	if err := testutil.Receive(t, "the canceled call's result", canceled); err == nil {
		t.Error("the canceled Get has succeeded")
	}
	e.link.Heal()
	calls.Wait()
}
