package integration

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// cancelAcquires starts each of acquireCalls on its own lock and waits until it is
// delayed. It then cancels the calls, which must return while the delay lasts.
func (e *faultEnv) cancelAcquires(reached func(name string)) {
	e.Helper()
	ctx, cancel := context.WithCancel(e.Context())
	defer cancel()
	calls := map[string]<-chan error{}
	for name, acquire := range acquireCalls {
		calls[name] = async(func() error { return acquire(ctx, e.client.Mutex(name, faultTTL)) })
	}
	for name := range calls {
		reached(name)
	}
	cancel()
	for name, call := range calls {
		if err := testutil.Receive(e, name, call); !errors.Is(err, context.Canceled) {
			e.Errorf("%s: %v, want %v", name, err, context.Canceled)
		}
	}
}

// TestFaultCancelAcquire checks that a canceled acquire leaves no lock, whether it
// executes before the caller returns, after that, or after the client has closed.
func TestFaultCancelAcquire(t *testing.T) {
	parallelOrLeakCheck(t)
	forEachDelay(t, func(t *testing.T, cfg faultConfig, delay delayMode) {
		e := newFaultEnv(t, cfg)
		e.enableInlineRequests()
		testhook.AddLane(e.store) // one for each of acquireCalls
		delay.start(e.link, e.acquireSHA)
		e.cancelAcquires(func(name string) { delay.wait(e.link, t, e.requestPattern(e.acquireSHA, name)) })
		if delay.brief {
			e.link.Resume()
		}
		e.closeClient()
		e.link.Resume()
		for name := range acquireCalls { // wait until the delayed requests have executed
			e.link.WaitReply(t, e.requestPattern(e.acquireSHA, name))
		}
		e.checkNoLeftovers()
	})
}

// TestFaultCancelHandshake checks that a caller can cancel during the handshake. The
// handshake runs in Open or, with a user-supplied client, in the first acquire.
func TestFaultCancelHandshake(t *testing.T) {
	parallelOrLeakCheck(t)
	const handshake = "replication" // the INFO section that the handshake requests
	forEachDelay(t, func(t *testing.T, cfg faultConfig, delay delayMode) {
		e := newFaultEnv(t, cfg)
		delay.start(e.link, handshake)
		if cfg.userClient != nil {
			e.must(e.rdb.Ping(t.Context()).Err()) // Connecting must not count against faultTTL.
			e.cancelAcquires(func(string) { delay.wait(e.link, t, handshake) })
		} else {
			ctx, cancel := context.WithCancel(t.Context())
			o := cfg.options()
			open := async(func() error { _, err := redisstore.Open(ctx, e.linkURL, &o); return err })
			delay.wait(e.link, t, handshake)
			cancel()
			if err := testutil.Receive(e, "Open", open); !errors.Is(err, context.Canceled) {
				t.Errorf("Open: %v, want context.Canceled", err)
			}
		}
		if delay.brief {
			e.link.Resume()
		}
		e.closeClient()
		e.link.Resume()
		e.checkNoLeftovers()
	})
}

// TestFaultCancelReplicas checks that a caller can cancel during WAIT, and that the
// unconfirmed grant is released.
func TestFaultCancelReplicas(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	locks := e.open("replicas=1", "replicas_timeout=15s", "timeout=30s")
	ctx, cancel := context.WithCancel(t.Context())
	lock := async(func() error { _, err := locks.Mutex("k", longTTL).Lock(ctx); return err })
	blockedClientID := func() string { // WAIT blocks because the server has no replicas
		return regexp.MustCompile(`id=(\d+) .* flags=b |$`).FindStringSubmatch(e.Do("CLIENT", "LIST").(string))[1]
	}
	testutil.Eventually(e, "the client blocks in WAIT", func() bool { return blockedClientID() != "" })
	cancel()
	if err := <-lock; !errors.Is(err, context.Canceled) {
		t.Errorf("Lock: %v, want %v", err, context.Canceled)
	}
	id := blockedClientID()
	if id == "" {
		t.Fatal("Lock returned only after WAIT had finished")
	}
	e.Do("CLIENT", "UNBLOCK", id)
	testutil.Eventually(e, "the unconfirmed grant is released", func() bool { return e.pttl(e.key("k")) == -2 })
}

// TestFaultCancelWait cancels a waiter while its subscription is delayed, and while it
// is active. The client must then unsubscribe.
func TestFaultCancelWait(t *testing.T) {
	parallelOrLeakCheck(t)
	forEachDelay(t, func(t *testing.T, cfg faultConfig, delay delayMode) {
		e := newFaultEnv(t, cfg)
		l := e.lock(e.other, "Lock", nil)
		delay.start(e.link, subscribeCommand)
		e.cancelWait(func() { delay.wait(e.link, t, e.channel("Lock")) })
		if delay.brief {
			e.link.Resume()
			e.waitUnsubscribed("Lock")
		}
		e.closeClient()
		e.link.Resume()
		e.unlock(l)
		e.checkNoLeftovers()
	})
	forEachClient(t, func(t *testing.T, cfg faultConfig) {
		e := newFaultEnv(t, cfg)
		l := e.lock(e.other, "Lock", nil)
		e.cancelWait(func() { e.waitSubscribed(e.channel("Lock")) })
		e.waitUnsubscribed("Lock")
		e.unlock(l)
		e.closeClient()
		e.checkNoLeftovers()
	})
}

// cancelWait starts a waiter for a held lock and cancels it when reached returns.
func (e *faultEnv) cancelWait(reached func()) {
	e.Helper()
	ctx, cancel := context.WithCancel(e.Context())
	defer cancel()
	call := async(func() error { return acquireCalls["Lock"](ctx, e.client.Mutex("Lock", nil)) })
	reached()
	cancel()
	err := testutil.Receive(e, "Lock", call)
	if !errors.Is(err, context.Canceled) || !errors.Is(err, holdfast.ErrHeld) {
		e.Errorf("Lock: %v, want %v and %v", err, context.Canceled, holdfast.ErrHeld)
	}
}

// waitUnsubscribed waits until a lock's release channel has no subscriber.
func (e *faultEnv) waitUnsubscribed(name string) {
	e.Helper()
	channel := e.channel(name)
	testutil.Eventually(e, "no client subscribes to "+channel, func() bool { return len(e.Do("PUBSUB", "CHANNELS", channel).([]any)) == 0 })
}

// TestFaultCancelExtend checks that a canceled Extend leaves the lease valid, and that
// its request has no effect after the release.
func TestFaultCancelExtend(t *testing.T) {
	parallelOrLeakCheck(t)
	forEachDelay(t, func(t *testing.T, cfg faultConfig, delay delayMode) {
		if !delay.brief {
			cfg.timeout = 5 * time.Second // The releases are queued until the renewals time out.
		}
		e := newFaultEnv(t, cfg)
		e.waitConnected()
		l := e.acquire("Extend", time.Minute)
		delay.start(e.link, e.renewSHA)
		ctx, cancel := context.WithCancel(t.Context())
		extend := async(func() error { return l.Extend(ctx, time.Hour) })
		delay.wait(e.link, t, e.requestPattern(e.renewSHA, "Extend")) // keeps the two renewals in separate requests
		do := async(func() error {
			return e.client.Do(ctx, "Do", func(ctx context.Context, l *holdfast.Lease) error {
				return l.Extend(ctx, time.Hour)
			})
		})
		delay.wait(e.link, t, e.requestPattern(e.renewSHA, "Do"))
		cancel()
		for name, call := range map[string]<-chan error{"Extend": extend, "Do": do} {
			if err := testutil.Receive(e, name, call); !errors.Is(err, context.Canceled) {
				t.Errorf("%s: %v, want %v", name, err, context.Canceled)
			}
		}
		if delay.brief {
			e.link.Resume()
		}
		e.unlock(l)
		e.closeClient()
		e.link.Resume()
		e.link.WaitReply(t, e.requestPattern(e.renewSHA, "Extend"))
		e.link.WaitReply(t, e.requestPattern(e.renewSHA, "Do"))
		e.checkNoLeftovers()
	})
}

// TestFaultCancelStoreCalls checks that Inspect, Break and Renew return on cancellation
// while the server does not reply.
func TestFaultCancelStoreCalls(t *testing.T) {
	parallelOrLeakCheck(t)
	e := newFaultEnv(t, faultConfig{})
	l := e.acquire("k", time.Hour)
	h := e.inspect(e.newStore(), "k")
	rdb, o, err := testhook.Connect(e.url(e.link.Addr(), "timeout=5m"))
	e.must(err)
	defer rdb.Close()
	store, err := redisstore.NewStore(rdb, o)
	e.must(err)
	defer store.Close(t.Context())
	e.must(store.Ping(t.Context()))
	for name, op := range map[string]func(context.Context) error{
		"Inspect": func(ctx context.Context) error { _, err := store.Inspect(ctx, "k"); return err },
		"Break":   func(ctx context.Context) error { return store.Break(ctx, "k", h.Owner, h.Token-1, false) },
		"Renew": func(ctx context.Context) (err error) {
			store.Renew(ctx, []driver.Hold{{Name: "k", Kind: driver.Mutex, Owner: h.Owner}}, func(_ int, _ driver.Validity, renewErr error) { err = renewErr })
			return err
		},
	} {
		e.link.HoldReplies(e.key("k"))
		e.link.ClearHistory()
		ctx, cancel := context.WithCancel(t.Context())
		call := async(func() error { return op(ctx) })
		e.link.WaitRequest(t, e.key("k"))
		cancel()
		if err := testutil.Receive(e, name, call); !errors.Is(err, context.Canceled) {
			t.Errorf("%s: %v, want %v", name, err, context.Canceled)
		}
		e.link.Resume()
	}
	e.unlock(l)
}

// TestFaultCancelUnlock checks that Unlock times out if the server does not reply, even
// after the context of Lock was canceled. A second Unlock reports the outcome.
func TestFaultCancelUnlock(t *testing.T) {
	parallelOrLeakCheck(t)
	forEachDelay(t, func(t *testing.T, cfg faultConfig, delay delayMode) {
		if !delay.brief {
			return // both durations would run the same test
		}
		e := newFaultEnv(t, cfg)
		ctx, cancel := context.WithCancel(t.Context())
		l, err := e.client.Mutex("Unlock", nil).Lock(ctx)
		e.must(err)
		delay.start(e.link, e.releaseSHA)
		do := async(func() error {
			return e.client.Do(ctx, "Do", func(ctx context.Context, l *holdfast.Lease) error {
				cancel()
				return nil
			})
		})
		delay.wait(e.link, t, e.requestPattern(e.releaseSHA, "Do"))
		unlocked := async(l.Unlock)
		delay.wait(e.link, t, e.requestPattern(e.releaseSHA, "Unlock"))
		e.must(testutil.Receive(e, "Do", do)) // Do succeeds because its function did
		if err := testutil.Receive(e, "Unlock", unlocked); !errors.Is(err, holdfast.ErrUnavailable) {
			t.Errorf("Unlock: %v, want %v", err, holdfast.ErrUnavailable)
		}
		e.link.Resume()
		if err := unlockWithRetry(l); err != nil {
			t.Errorf("Unlock again: %v", err)
		}
		e.closeClient()
		e.checkNoLeftovers()
	})
}

// TestCancelInlineRequest checks that cancellation interrupts a request that runs on the
// caller's goroutine. The link delays the reply, the request, the HELLO of a new
// connection, or the reply to an acquire that includes a registry write.
func TestCancelInlineRequest(t *testing.T) {
	parallelOrLeakCheck(t)
	for name, delay := range map[string]func(e *faultEnv, s *redisstore.Store){
		"reply":   func(e *faultEnv, _ *redisstore.Store) { e.link.HoldReplies(e.acquireSHA) },
		"request": func(e *faultEnv, _ *redisstore.Store) { e.link.HoldRequests(e.acquireSHA) },
		"hello":   func(e *faultEnv, _ *redisstore.Store) { e.link.HoldReplies(e.acquireSHA, "hello") },
		"registry": func(e *faultEnv, s *redisstore.Store) {
			testhook.MakeRecordDue(s)
			e.link.HoldReplies(e.acquireSHA)
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := newFaultEnv(t, faultConfig{})
			// With a shorter timeout, a call that was not interrupted would also return.
			c, s, err := testhook.OpenStore(t.Context(), e.url(e.link.Addr()), holdfast.Options{Timeout: time.Hour})
			e.must(err)
			e.closeClient()
			e.client = c
			testhook.PauseRegistry(s)
			e.enableInlineRequests()
			delay(e, s)
			ctx, cancel := context.WithCancel(t.Context())
			var calls []<-chan error
			for i := range testhook.MinInFlight {
				m := c.Mutex(fmt.Sprint(i), &holdfast.MutexOptions{TTL: 24 * time.Hour})
				calls = append(calls, async(func() error { _, err := m.Lock(ctx); return err }))
			}
			testutil.Eventually(e, "all requests are in flight", func() bool { return e.link.Connections() >= testhook.MinInFlight })
			cancel()
			for _, call := range calls {
				if err := testutil.Receive(e, "Lock", call); !errors.Is(err, context.Canceled) {
					t.Errorf("Lock: %v, want %v", err, context.Canceled)
				}
			}
		})
	}
}

// TestCancelDuringHello checks that canceling a call during its connection's HELLO does
// not interrupt another call in the same state.
func TestCancelDuringHello(t *testing.T) {
	t.Parallel()
	e := newFaultEnv(t, faultConfig{timeout: waitTimeout})
	e.enableInlineRequests()
	e.link.ClearHistory()
	testhook.AddLane(e.store)
	e.link.HoldReplies("hello", e.key("first"))
	try := func(ctx context.Context, name string) <-chan error {
		return async(func() error { _, err := e.client.Mutex(name, longTTL).TryLock(ctx); return err })
	}
	first := try(t.Context(), "first") // occupies the existing connection
	e.link.WaitRequest(t, e.key("first"))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	canceled, uncanceled := try(ctx, "canceled"), try(t.Context(), "uncanceled")
	testutil.Eventually(e, "both connections have sent HELLO", func() bool { return len(e.link.Requests("hello")) == 2 })
	cancel()
	if err := testutil.Receive(e, "TryLock", canceled); !errors.Is(err, context.Canceled) {
		t.Errorf("canceled TryLock: %v, want %v", err, context.Canceled)
	}
	e.link.Resume()
	for name, call := range map[string]<-chan error{"first": first, "uncanceled": uncanceled} {
		if err := testutil.Receive(e, "TryLock", call); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
