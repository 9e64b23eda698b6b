package integration

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// TestFaultSubscriptionLost checks that a waiter acquires a released lock long before
// its TTL, even if the subscription is reset, never confirmed or half open.
func TestFaultSubscriptionLost(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		before     func(*faultEnv) // runs before the waiter starts
		lose       func(*faultEnv, *holdfast.Lease)
		wantEvents bool
	}{
		"reset": {func(*faultEnv) {}, func(e *faultEnv, l *holdfast.Lease) {
			e.link.Reset()
			e.unlock(l)
		}, true},
		"killed by the server": {func(*faultEnv) {}, func(e *faultEnv, l *holdfast.Lease) {
			e.Do("CLIENT", "KILL", "TYPE", "pubsub")
			e.unlock(l)
		}, true},
		"never confirmed": {func(e *faultEnv) { e.link.DropReplies(subscribeCommand) }, func(e *faultEnv, l *holdfast.Lease) {
			e.unlock(l)
		}, false},
		"not restored": {func(*faultEnv) {}, func(e *faultEnv, l *holdfast.Lease) {
			e.link.ClearHistory()
			e.link.HoldRequests(subscribeCommand)
			e.link.Reset()
			e.link.WaitRequest(e.T, subscribeCommand)
			e.unlock(l)
		}, true},
		"half open": {func(*faultEnv) {}, func(e *faultEnv, l *holdfast.Lease) {
			e.link.DropReplies()
			e.unlock(l)
			e.link.WaitDroppedReply(e.T, e.queueKey("k"))
			e.link.Resume() // the connection that lost the message stays broken
		}, true},
	} {
		if name == "half open" && !testutil.Soak { // noticed by a ping after ten idle seconds
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			events := make(chan holdfast.EventKind, 100)
			e := newFaultEnv(t, faultConfig{observer: func(_ context.Context, event holdfast.Event) {
				if event.Kind == holdfast.SubscriptionDown || event.Kind == holdfast.SubscriptionUp {
					events <- event.Kind
				}
			}})
			l := e.lock(e.other, "k", &holdfast.MutexOptions{TTL: time.Hour})
			test.before(e)
			var next *holdfast.Lease
			lock := async(func() (err error) { next, err = e.client.Mutex("k", nil).Lock(waitContext(t)); return err })
			e.waitSubscribed(e.channel("k"))
			e.waitSecondAttempt("k")
			test.lose(e, l)
			e.must(testutil.Receive(e, "Lock", lock))
			e.unlock(next)
			e.link.Heal()
			if !test.wantEvents {
				return
			}
			// The client subscribes again only while a call waits, and the first
			// call may have got the lock by polling.
			e.lock(e.other, "k", longTTL)
			async(func() error { return e.client.Do(t.Context(), "k", noop) })
			for _, want := range []holdfast.EventKind{holdfast.SubscriptionDown, holdfast.SubscriptionUp} {
				if got := testutil.Receive(t, "a subscription event", events); got != want {
					t.Errorf("event = %v, want %v", got, want)
				}
			}
		})
	}
}

// TestFaultSubscriptionRefused checks that a subscription that fails with BUSY is
// retried after the blocking script ends.
func TestFaultSubscriptionRefused(t *testing.T) {
	t.Parallel()
	e := newFaultEnv(t, faultConfig{})
	l := e.lock(e.other, "k", &holdfast.MutexOptions{TTL: time.Hour})
	e.link.HoldRequests(subscribeCommand)
	next := async(func() error {
		return e.client.Do(waitContext(t), "k", noop)
	})
	e.link.WaitRequest(t, subscribeCommand)
	e.Do("CONFIG", "SET", "lua-time-limit", 1)
	script := async(func() error { _, err := e.TryDo("EVAL", "while true do end", 0); return err })
	testutil.Eventually(e, "the server is busy", func() bool { _, err := e.TryDo("TIME"); return err != nil })
	e.link.Resume()
	e.link.WaitReply(t, subscribeCommand)
	e.Do("SCRIPT", "KILL")
	<-script
	e.waitSubscribed(e.channel("k"))
	e.unlock(l)
	e.must(testutil.Receive(e, "Do", next))
}

// waitSecondAttempt waits for the reply to the attempt that a waiter makes after
// subscribing.
func (e *faultEnv) waitSecondAttempt(name string) {
	e.Helper()
	var acquires []string
	testutil.Eventually(e, "the waiter has tried twice", func() bool {
		acquires = e.link.Requests(e.requestPattern(e.acquireSHA, name))
		return len(acquires) >= 2
	})
	e.link.WaitReply(e.T, acquires[1])
}

// TestSubscriptionKilled kills the pub/sub connection of 100 waiters just before their
// locks are released. Each waiter must acquire its lock long before the TTL would
// expire.
func TestSubscriptionKilled(t *testing.T) {
	onNewServer(t, redistest.Spec{}, func(e *testEnv) {
		const waiters = 100
		a, b := e.open("peers=none"), e.open("peers=none")
		var held []*holdfast.Lease
		granted := make(chan error, waiters)
		for i := range waiters {
			name := fmt.Sprint("k", i)
			held = append(held, e.lock(a, name, longTTL))
			go func() {
				l, err := b.Mutex(name, nil).Lock(e.Context())
				granted <- errors.Join(err, storetest.Unlock(l))
			}()
		}
		free := e.prefix + "*:hf:free"
		testutil.Eventually(e, "all waiters have subscribed", func() bool { return len(e.Do("PUBSUB", "CHANNELS", free).([]any)) == waiters })
		// The holder's client may also have subscribed, to revocations.
		if n := e.Do("CLIENT", "KILL", "TYPE", "pubsub").(int64); n > 2 {
			e.Errorf("%d pub/sub connections for %d locks, want one per client", n, waiters)
		}
		for _, l := range held {
			e.unlock(l)
		}
		timeout := time.After(waitTimeout)
		for i := range waiters {
			select {
			case err := <-granted:
				if err != nil {
					e.Error(err)
				}
			case <-timeout:
				e.Fatalf("%d of %d waiters got their lock within %v", i, waiters, waitTimeout)
			}
		}
	})
}

// TestResubscribeAfterSuspend simulates a suspended process whose pub/sub connection was
// reset: a read times out and the next write fails. go-redis then reconnects and
// subscribes to all channels in one command, which is denied because of one channel. The
// waiter must still be woken.
func TestResubscribeAfterSuspend(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, redistest.Spec{ACL: []string{
		"app on nopass ~* &redisson_lock__channel:* &*:hf:queue* +@all",
	}}), redisstore.HashLayout)
	var lastSubscriber atomic.Pointer[resettableConn] // the connection that subscribed last
	rdb := redis.NewClient(&redis.Options{
		Addr: e.Addr(), Username: "app", Password: "x", ReadTimeout: waitTimeout,
		Dialer: func(ctx context.Context, network, addr string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, network, addr)
			return &resettableConn{Conn: conn, lastSubscriber: &lastSubscriber}, err
		},
	})
	defer rdb.Close()
	refused := make(chan error, 10)
	c, err := redisstore.New(rdb, &redisstore.Options{Prefix: e.prefix, NoRestartPause: true, Client: holdfast.Options{
		Timeout: waitTimeout,
		Observer: func(_ context.Context, event holdfast.Event) {
			if event.Kind == holdfast.SubscriptionDown {
				refused <- event.Err
			}
		},
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(canceledContext())
	l := e.lock(e.open(), "k", longTTL)
	defer e.lock(c, "other", longTTL).Unlock() // makes the client subscribe to revocations
	<-refused
	next := async(func() error {
		return c.Do(t.Context(), "k", noop)
	})
	e.waitSubscribed(e.channel("k"))
	before := lastSubscriber.Load()
	before.reset.Store(true)
	_ = before.Conn.SetReadDeadline(time.Unix(1, 0))
	testutil.Eventually(e, "the client subscribes again", func() bool { return lastSubscriber.Load() != before })
	e.unlock(l)
	select {
	case err := <-next:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(waitTimeout):
		t.Errorf("the waiter was not woken within %v", waitTimeout)
	}
}

// A resettableConn fails all writes once reset is set.
type resettableConn struct {
	net.Conn
	reset          atomic.Bool
	lastSubscriber *atomic.Pointer[resettableConn]
}

func (c *resettableConn) Write(b []byte) (int, error) {
	if c.reset.Load() {
		return 0, syscall.ECONNRESET
	}
	if bytes.Contains(b, []byte("\r\nsubscribe\r\n")) {
		c.lastSubscriber.Store(c)
	}
	return c.Conn.Write(b)
}
