package redisstore_test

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
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// What arrives while all lanes are busy goes together in the next request, and
// whoever gives up before that was never sent.
func TestLanes(t *testing.T) {
	t.Parallel()
	x := newRig(t, laned)
	var trips trips
	x.rdb.AddHook(&trips)
	x.prime()
	x.link.HoldReplies(x.acquire)
	var calls sync.WaitGroup
	lock := func(name string, o holdfast.MutexOptions) {
		calls.Go(func() {
			o.TTL = time.Hour
			if _, err := x.c.Mutex(name, &o).Lock(t.Context()); err != nil {
				t.Errorf("Lock: %v", err)
			}
		})
	}
	for i := range redisstore.LaneCount {
		name := fmt.Sprint("first:", i)
		lock(name, holdfast.MutexOptions{})
		x.link.WaitRequest(t, x.prefix+name)
	}
	const more = 100
	for i := range more {
		lock(fmt.Sprint("more:", i), holdfast.MutexOptions{})
	}
	testutil.Eventually(x, "all wait for a lane", func() bool { return redisstore.Waiting(x.keeps) == more })
	short := &holdfast.MutexOptions{TTL: 600 * time.Millisecond} // a request may take a third of it
	_, err := x.c.Mutex("short", short).TryLock(t.Context())
	if !errors.Is(err, holdfast.ErrUnavailable) || errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("TryLock behind busy lanes: %v, want %v", err, holdfast.ErrUnavailable)
	}
	if n := len(x.link.Requests(x.prefix + "more:")); n > 0 {
		t.Errorf("%d requests went although all lanes are busy", n)
	}
	if n := len(x.link.Requests(x.prefix + "short")); n > 0 {
		t.Error("the request of a call that gave up was sent")
	}
	trips.n.Store(0)
	x.link.Heal()
	calls.Wait()
	// A free lane carries up to 64 of them, the others the rest.
	if n := trips.n.Load(); n > redisstore.LaneCount {
		t.Errorf("%d requests carried %d locks, want %d at most", n, more, redisstore.LaneCount)
	}
	if n := x.link.Connections(); n > redisstore.LaneCount+1 { // and one hears of forced releases
		t.Errorf("%d connections for %d locks at once, want at most %d", n, more, redisstore.LaneCount+1)
	}
}

// Those who are carried have outcomes of their own, also by a server that has
// forgotten the script.
func TestLanesOutcomes(t *testing.T) {
	t.Parallel()
	x := newRig(t, laned)
	x.prime()
	x.Do("LPUSH", x.prefix+"list", "data")
	x.must2(x.other.Mutex("held", nil).Lock(t.Context()))
	x.link.HoldReplies(x.acquire)
	var calls sync.WaitGroup
	for i := range redisstore.LaneCount {
		name := fmt.Sprint("first:", i)
		calls.Go(func() { x.must2(x.c.Mutex(name, nil).Lock(t.Context())) })
		x.link.WaitRequest(t, x.prefix+name)
	}
	want := map[string]error{"free": nil, "list": holdfast.ErrKind, "held": holdfast.ErrHeld, "free too": nil}
	for name, want := range want {
		calls.Go(func() {
			if _, err := x.c.Mutex(name, nil).TryLock(t.Context()); !errors.Is(err, want) {
				t.Errorf("TryLock of %q: %v, want %v", name, err, want)
			}
		})
	}
	x.Do("SCRIPT", "FLUSH")
	x.link.Heal()
	calls.Wait()
}

// A request that goes together with others has its own time, not theirs.
func TestLanesPatience(t *testing.T) {
	t.Parallel()
	x := newRig(t, laned)
	x.prime()
	x.link.HoldReplies(x.acquire)
	var first, hasty sync.WaitGroup
	for i := range redisstore.LaneCount {
		name := fmt.Sprint("first:", i)
		first.Go(func() { x.must2(x.c.Mutex(name, nil).Lock(t.Context())) })
		x.link.WaitRequest(t, x.prefix+name)
	}
	for i := range 10 {
		hasty.Go(func() { // a request may take a third of the TTL
			_, err := x.c.Mutex(fmt.Sprint("hasty:", i), &holdfast.MutexOptions{TTL: 2 * time.Second}).TryLock(t.Context())
			if !errors.Is(err, holdfast.ErrUnavailable) {
				t.Errorf("TryLock without an answer: %v, want %v", err, holdfast.ErrUnavailable)
			}
		})
	}
	patient := begin(func() error {
		_, err := x.c.Mutex("patient", long).TryLock(t.Context())
		return err
	})
	x.link.HoldReplies("patient", "hasty") // the first are answered
	first.Wait()
	hasty.Wait()
	x.link.Let()
	x.must(testutil.Receive(x, "TryLock", patient))
}

// A lease does not depend on lanes that hang: its renewal goes past them.
func TestRenewedBesideLanes(t *testing.T) {
	t.Parallel()
	x := newRig(t, laned)
	x.prime()
	held := x.take("held", limit/2) // a request may take a third of it
	x.link.HoldReplies(x.acquire)
	var stuck sync.WaitGroup
	for i := range redisstore.LaneCount {
		name := fmt.Sprint("stuck:", i)
		stuck.Go(func() { x.must2(x.c.Mutex(name, long).Lock(t.Context())) })
		x.link.WaitRequest(t, x.prefix+name)
	}
	if err := held.Extend(t.Context(), time.Hour); err != nil {
		t.Errorf("Extend while all lanes hang: %v", err)
	}
	x.link.Let()
	stuck.Wait()
}

// laned is a client that ends its calls in time by itself, and only sends what it
// is told.
var laned = setup{timeout: limit, brought: &redis.Options{ContextTimeoutEnabled: true, MaxRetries: -1, PipelinePoolSize: -1, ReadTimeout: limit}}

// prime makes the first contact, beside which the client's record goes.
func (x *rig) prime() {
	x.must(x.c.Do(x.Context(), "first of all", func(context.Context, *holdfast.Lease) error { return nil }))
}

// trips counts the requests with scripts that a client sends, of one or of many. What
// go-redis says by itself, as on a new connection, does not count.
type trips struct{ n atomic.Int32 }

func (c *trips) count(cmds ...redis.Cmder) {
	if slices.ContainsFunc(cmds, func(cmd redis.Cmder) bool { return strings.HasPrefix(cmd.Name(), "eval") }) {
		c.n.Add(1)
	}
}

func (c *trips) DialHook(next redis.DialHook) redis.DialHook { return next }

func (c *trips) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		c.count(cmd)
		return next(ctx, cmd)
	}
}

func (c *trips) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		c.count(cmds...)
		return next(ctx, cmds)
	}
}

func (s *site) must2(_ any, err error) {
	s.Helper()
	if err != nil {
		s.Errorf("%v", err)
	}
}
