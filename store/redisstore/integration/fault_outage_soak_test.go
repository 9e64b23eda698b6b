//go:build soak

package integration

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// serverFailures are the ways in which a server stops replying. Only "killed" causes a
// TCP error.
var serverFailures = map[string]func(*faultEnv){
	"killed": func(e *faultEnv) { e.Kill() },
	"half open": func(e *faultEnv) {
		e.link.DropRequests()
		e.link.DropReplies()
	},
	"stopped": func(e *faultEnv) {
		e.Freeze()
		e.Cleanup(e.Thaw)
	},
	"paused": func(e *faultEnv) { e.Do("CLIENT", "PAUSE", time.Hour.Milliseconds(), "ALL") },
}

// wideMargin leaves even a busy machine enough time to report a loss.
var wideMargin = &holdfast.MutexOptions{TTL: 4 * time.Second, Margin: 1900 * time.Millisecond}

// TestFaultUnresponsiveServer checks that a lease ends at its deadline if the server
// stops replying, before the server could grant the lock again.
func TestFaultUnresponsiveServer(t *testing.T) {
	t.Parallel()
	for name, fail := range serverFailures {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newFaultEnv(t, faultConfig{timeout: 3 * time.Second, registry: true})
			l := e.lock(e.client, "k", wideMargin)
			fail(e)
			e.waitLeaseEnd(l, holdfast.ErrLost)
			if early := time.Until(l.Deadline()); early > 0 {
				t.Errorf("the lease ended %v before its deadline", early)
			}
			if late := time.Since(l.Deadline()); late > wideMargin.Margin {
				t.Errorf("the lease ended %v after its deadline, which exceeds the margin", late)
			}
			if err := l.Unlock(); !errors.Is(err, holdfast.ErrLost) {
				t.Errorf("Unlock: %v, want %v", err, holdfast.ErrLost)
			}
		})
	}
}

// An outage is a server failure that ends while the lease is still valid.
type outage struct {
	start, end func(*faultEnv)
	brief      bool // the renewal is delayed but does not fail
}

var outages = map[string]outage{
	"restart":     {func(e *faultEnv) { e.Kill() }, func(e *faultEnv) { e.Restart() }, false},
	"half open":   {serverFailures["half open"], func(e *faultEnv) { e.link.Heal() }, false},
	"stopped":     {func(e *faultEnv) { e.Freeze() }, func(e *faultEnv) { e.Thaw() }, false},
	"PAUSE ALL":   {func(e *faultEnv) { e.Do("CLIENT", "PAUSE", 3500, "ALL") }, func(*faultEnv) {}, true},
	"PAUSE WRITE": {func(e *faultEnv) { e.Do("CLIENT", "PAUSE", 3500, "WRITE") }, func(*faultEnv) {}, true},
}

// TestFaultOutage checks that a lease survives a failed or delayed renewal if the server
// returns with its data before the deadline.
func TestFaultOutage(t *testing.T) {
	t.Parallel()
	for name, o := range outages {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			failed := make(chan error, 100)
			e := newFaultEnv(t, faultConfig{
				spec: redistest.Spec{AOF: true}, timeout: 2 * time.Second, registry: true,
				observer: func(_ context.Context, event holdfast.Event) {
					if event.Kind == holdfast.RenewalFailed {
						failed <- event.Err
					}
				},
			})
			l := e.acquire("k", 9*time.Second) // first renewal after three seconds
			o.start(e)
			if o.brief {
				e.link.WaitRequest(t, e.renewSHA)
			} else if err := testutil.Receive(e, "renewal", failed); !errors.Is(err, holdfast.ErrUnavailable) {
				t.Errorf("the renewal failed with %v, want %v", err, holdfast.ErrUnavailable)
			}
			deadline := l.Deadline()
			o.end(e)
			testutil.Eventually(e, "the lease is renewed or ends", func() bool { return l.Deadline().After(deadline) || l.Context().Err() != nil })
			if err := context.Cause(l.Context()); err != nil {
				t.Fatalf("the lease ended: %v", err)
			}
			e.unlock(l)
			if next := e.lock(e.other, "k", nil); next.Token() <= l.Token() {
				t.Errorf("the next token is %d after %d", next.Token(), l.Token())
			}
		})
	}
}

// TestFaultStalePool simulates a firewall that silently drops all existing connections.
// A renewal must use a new connection without first trying every pooled one.
func TestFaultStalePool(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Shared(t), redisstore.HashLayout)
	rdb, o, err := testhook.Connect(e.url(e.Addr(), "timeout=5s"))
	if err != nil {
		t.Fatal(err)
	}
	defer rdb.Close()
	before, router := redistest.NewLink(t, e.Addr()), new(dialRouter)
	router.Store(before)
	pool := rdb.(*redis.Client)
	pool.AddHook(router)
	idle := make([]*redis.Conn, 12)
	for i := range idle {
		idle[i] = pool.Conn()
		idle[i].Ping(t.Context())
	}
	for _, conn := range idle {
		_ = conn.Close() // back to the pool
	}
	c, err := redisstore.New(rdb, o)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(canceledContext())
	l := e.lock(c, "k", longTTL)
	router.Store(redistest.NewLink(t, e.Addr()))
	before.DropRequests()
	before.DropReplies()
	_ = l.Extend(t.Context(), time.Hour) // may use a dead connection
	if err := l.Extend(t.Context(), time.Hour); err != nil {
		t.Errorf("second Extend: %v", err)
	}
}

// A dialRouter is a go-redis hook that sends new connections through its current link.
type dialRouter struct{ atomic.Pointer[redistest.Link] }

func (r *dialRouter) DialHook(next redis.DialHook) redis.DialHook {
	return func(ctx context.Context, network, _ string) (net.Conn, error) {
		return next(ctx, network, r.Load().Addr())
	}
}

func (*dialRouter) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }

func (*dialRouter) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}
