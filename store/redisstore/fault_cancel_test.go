package redisstore_test

import (
	"context"
	"errors"
	"regexp"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// asks are the calls that take a lock. None of these tests lets one succeed.
var asks = map[string]func(context.Context, *holdfast.Mutex) error{
	"Lock":    func(ctx context.Context, m *holdfast.Mutex) error { _, err := m.Lock(ctx); return err },
	"TryLock": func(ctx context.Context, m *holdfast.Mutex) error { _, err := m.TryLock(ctx); return err },
	"Do": func(ctx context.Context, m *holdfast.Mutex) error {
		return m.Do(ctx, func(context.Context, *holdfast.Lease) error { return errors.New("the function ran") })
	},
}

// A hurdle is a way in which the link withholds a step from a client that gives up on
// it. A request that is withheld is executed when all is over.
type hurdle struct {
	pull func(l *redistest.Link, words ...string)
	seen func(l *redistest.Link, tb testing.TB, match string)
	soon bool // it is let go as soon as the callers have gone
}

var withheld = map[string]hurdle{
	"reply":         {(*redistest.Link).HoldReplies, (*redistest.Link).WaitReply, true},
	"reply, long":   {(*redistest.Link).HoldReplies, (*redistest.Link).WaitReply, false},
	"request":       {(*redistest.Link).HoldRequests, (*redistest.Link).WaitRequest, true},
	"request, long": {(*redistest.Link).HoldRequests, (*redistest.Link).WaitRequest, false},
}

// onEachHurdle runs a test for each way to withhold a step, for a client that Open
// makes, and for one that a user brings without any option: it ignores deadlines while
// it reads, and sends again what failed.
func onEachHurdle(t *testing.T, test func(*testing.T, setup, hurdle)) {
	tests := map[string]func(*testing.T){}
	for name, s := range clients {
		for how, w := range withheld {
			tests[name+"/"+how] = func(t *testing.T) { test(t, s, w) }
		}
	}
	concurrently(t, tests)
}

// cancelAsks runs each call on a name of its own until its step is withheld, and
// wants all of them to return when their context ends, though it still is.
func (x *rig) cancelAsks(reached func(name string)) {
	x.Helper()
	ctx, cancel := context.WithCancel(x.Context())
	defer cancel()
	calls := map[string]<-chan error{}
	for name, ask := range asks {
		calls[name] = begin(func() error { return ask(ctx, x.c.Mutex(name, nil)) })
	}
	for name := range calls {
		reached(name)
	}
	cancel()
	for name, call := range calls {
		if err := testutil.Receive(x, name, call); !errors.Is(err, context.Canceled) {
			x.Errorf("%s: %v, want %v", name, err, context.Canceled)
		}
	}
}

// TestFaultCancelAcquire: the acquire is executed before or after its caller has
// gone, or after the client has.
func TestFaultCancelAcquire(t *testing.T) {
	parallelOrLeakCheck(t)
	onEachHurdle(t, func(t *testing.T, s setup, w hurdle) {
		x := newRig(t, s)
		x.quick()
		w.pull(x.link, x.acquire)
		x.cancelAsks(func(name string) { w.seen(x.link, t, x.wire(x.acquire, name)) })
		if w.soon {
			x.link.Let()
		}
		x.close()
		x.link.Let()
		for name := range asks { // a late one has been executed too
			x.link.WaitReply(t, x.wire(x.acquire, name))
		}
		x.nothing()
	})
}

// TestFaultCancelContact: nobody waits for the first contact either. Only a client
// that is brought makes it with the first lock.
func TestFaultCancelContact(t *testing.T) {
	parallelOrLeakCheck(t)
	const contact = "replication" // what INFO is asked for
	onEachHurdle(t, func(t *testing.T, s setup, w hurdle) {
		x := newRig(t, s)
		w.pull(x.link, contact)
		if s.brought != nil {
			x.cancelAsks(func(string) { w.seen(x.link, t, contact) })
		} else {
			ctx, cancel := context.WithCancel(t.Context())
			o := s.options()
			open := begin(func() error { _, err := redisstore.Open(ctx, x.url(x.link.Addr()), &o); return err })
			w.seen(x.link, t, contact)
			cancel()
			if err := testutil.Receive(x, "Open", open); !errors.Is(err, context.Canceled) {
				t.Errorf("Open: %v", err)
			}
		}
		if w.soon {
			x.link.Let()
		}
		x.close()
		x.link.Let()
		x.nothing()
	})
}

// TestFaultCancelReplicas: nobody waits for replicas longer than they want to, and what
// these have not confirmed is given back.
func TestFaultCancelReplicas(t *testing.T) {
	t.Parallel()
	s := newSite(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	locks := s.open("replicas=1", "replicas_timeout=15s", "timeout=30s")
	ctx, cancel := context.WithCancel(t.Context())
	lock := begin(func() error { _, err := locks.Mutex("k", long).Lock(ctx); return err })
	waits := func() string { // for replicas that there are not
		return regexp.MustCompile(`id=(\d+) .* flags=b |$`).FindStringSubmatch(s.Do("CLIENT", "LIST").(string))[1]
	}
	testutil.Eventually(s, "waiting for replicas", func() bool { return waits() != "" })
	cancel()
	if err := <-lock; !errors.Is(err, context.Canceled) {
		t.Errorf("Lock: %v, want %v", err, context.Canceled)
	}
	id := waits()
	if id == "" {
		t.Fatal("Lock returned when the wait for replicas was over")
	}
	s.Do("CLIENT", "UNBLOCK", id)
	testutil.Eventually(s, "given back", func() bool { return s.pttl(s.key("k")) == -2 })
}

// TestFaultCancelWait: a caller that waits for another client's lock leaves while
// the subscription is withheld, and while it stands. A moment later nobody listens.
func TestFaultCancelWait(t *testing.T) {
	parallelOrLeakCheck(t)
	onEachHurdle(t, func(t *testing.T, s setup, w hurdle) {
		x := newRig(t, s)
		l := x.lock(x.other, "Lock", nil)
		w.pull(x.link, "subscribe")
		x.cancelWait(func() { w.seen(x.link, t, x.channel("Lock")) })
		if w.soon {
			x.link.Let()
			x.deserted("Lock")
		}
		x.close()
		x.link.Let()
		x.unlock(l)
		x.nothing()
	})
	onEachClient(t, func(t *testing.T, s setup) {
		x := newRig(t, s)
		l := x.lock(x.other, "Lock", nil)
		x.cancelWait(func() { x.subscribed(x.channel("Lock")) })
		x.deserted("Lock")
		x.unlock(l)
		x.close()
		x.nothing()
	})
}

// cancelWait waits for a lock that is held, until reached returns.
func (x *rig) cancelWait(reached func()) {
	x.Helper()
	ctx, cancel := context.WithCancel(x.Context())
	defer cancel()
	call := begin(func() error { return asks["Lock"](ctx, x.c.Mutex("Lock", nil)) })
	reached()
	cancel()
	err := testutil.Receive(x, "Lock", call)
	if !errors.Is(err, context.Canceled) || !errors.Is(err, holdfast.ErrHeld) {
		x.Errorf("Lock: %v, want %v and %v", err, context.Canceled, holdfast.ErrHeld)
	}
}

// deserted waits until nobody listens for the release of a lock.
func (x *rig) deserted(name string) {
	x.Helper()
	channel := x.channel(name)
	testutil.Eventually(x, "deserted: "+channel, func() bool { return len(x.Do("PUBSUB", "CHANNELS", channel).([]any)) == 0 })
}

// TestFaultCancelExtend: the lease is none the worse for an extension that its
// caller did not wait for, and the renewal does no harm after the release.
func TestFaultCancelExtend(t *testing.T) {
	parallelOrLeakCheck(t)
	onEachHurdle(t, func(t *testing.T, s setup, w hurdle) {
		x := newRig(t, s)
		l := x.take("Extend", time.Minute)
		w.pull(x.link, x.renew)
		ctx, cancel := context.WithCancel(t.Context())
		extend := begin(func() error { return l.Extend(ctx, time.Hour) })
		w.seen(x.link, t, x.wire(x.renew, "Extend")) // or both might go together
		do := begin(func() error {
			return x.c.Do(ctx, "Do", func(ctx context.Context, l *holdfast.Lease) error {
				return l.Extend(ctx, time.Hour)
			})
		})
		w.seen(x.link, t, x.wire(x.renew, "Do"))
		cancel()
		for what, call := range map[string]<-chan error{"Extend": extend, "Do": do} {
			if err := testutil.Receive(x, what, call); !errors.Is(err, context.Canceled) {
				t.Errorf("%s: %v, want %v", what, err, context.Canceled)
			}
		}
		if w.soon {
			x.link.Let()
		}
		x.unlock(l)
		x.close()
		x.link.Let()
		x.link.WaitReply(t, x.wire(x.renew, "Extend"))
		x.link.WaitReply(t, x.wire(x.renew, "Do"))
		x.nothing()
	})
}

// TestFaultCancelLook: who looks at a lock, or takes it away, waits for a silent server
// no longer than he wants to.
func TestFaultCancelLook(t *testing.T) {
	parallelOrLeakCheck(t)
	x := newRig(t, setup{})
	l := x.take("k", time.Hour)
	h := x.holding(x.store(), "k")
	rdb, o, err := redisstore.Connect(x.url(x.link.Addr(), "timeout=5m"))
	x.must(err)
	defer rdb.Close()
	store, err := redisstore.NewStore(rdb, o)
	x.must(err)
	defer store.Close(t.Context())
	x.must(store.Ping(t.Context()))
	for what, ask := range map[string]func(context.Context) error{
		"Inspect": func(ctx context.Context) error { _, err := store.Inspect(ctx, "k"); return err },
		"Break":   func(ctx context.Context) error { return store.Break(ctx, "k", h.Owner, h.Token-1, false) },
		"Renew": func(ctx context.Context) (err error) {
			store.Renew(ctx, []driver.Hold{{Name: "k", Kind: driver.Mutex, Owner: h.Owner}}, func(_ int, _ driver.Validity, e error) { err = e })
			return err
		},
	} {
		x.link.HoldReplies(x.key("k"))
		x.link.Record()
		ctx, cancel := context.WithCancel(t.Context())
		call := begin(func() error { return ask(ctx) })
		x.link.WaitRequest(t, x.key("k"))
		cancel()
		if err := testutil.Receive(x, what, call); !errors.Is(err, context.Canceled) {
			t.Errorf("%s: %v, want %v", what, err, context.Canceled)
		}
		x.link.Let()
	}
	x.unlock(l)
}

// TestFaultCancelUnlock: Unlock does not wait for a store that is silent, whatever
// became of the caller's context; asked again it tells what came of it.
func TestFaultCancelUnlock(t *testing.T) {
	parallelOrLeakCheck(t)
	onEachHurdle(t, func(t *testing.T, s setup, w hurdle) {
		if !w.soon {
			return // it would be the same test
		}
		x := newRig(t, s)
		ctx, cancel := context.WithCancel(t.Context())
		l, err := x.c.Mutex("Unlock", nil).Lock(ctx)
		x.must(err)
		w.pull(x.link, x.release)
		do := begin(func() error {
			return x.c.Do(ctx, "Do", func(ctx context.Context, l *holdfast.Lease) error {
				cancel()
				return nil
			})
		})
		w.seen(x.link, t, x.wire(x.release, "Do"))
		unlocked := begin(l.Unlock)
		w.seen(x.link, t, x.wire(x.release, "Unlock"))
		x.must(testutil.Receive(x, "Do", do)) // its function has succeeded
		if err := testutil.Receive(x, "Unlock", unlocked); !errors.Is(err, holdfast.ErrUnavailable) {
			t.Errorf("Unlock: %v, want %v", err, holdfast.ErrUnavailable)
		}
		x.link.Let()
		if err := unlock(l); err != nil {
			t.Errorf("Unlock again: %v", err)
		}
		x.close()
		x.nothing()
	})
}
