package api

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// kinds returns the kinds of the recorded events, in order.
func (log *eventLog) kinds() []holdfast.EventKind {
	log.mu.Lock()
	defer log.mu.Unlock()
	var r []holdfast.EventKind
	for _, ev := range log.all {
		r = append(r, ev.Kind)
	}
	return r
}

// wantEvents stops the test unless c's observer received exactly these events since
// the last call. It returns the events.
func (e *env) wantEvents(c *client, want ...holdfast.EventKind) []holdfast.Event {
	e.Helper()
	synctest.Wait()
	if got := c.events.kinds(); !slices.Equal(got, want) {
		e.Fatalf("events = %v, want %v", got, want)
	}
	c.events.mu.Lock()
	defer c.events.mu.Unlock()
	all := c.events.all
	c.events.all = nil
	return all
}

// Acquired and Released events carry the lock name, owner, token and durations.
func TestEventsOfLock(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		l := e.lock(a, "k", nil)
		time.AfterFunc(5*time.Second, func() { e.unlock(l) })
		l2 := e.lock(b, "k", nil)
		time.Sleep(time.Second)
		e.unlock(l2)
		e.wantErr(l2.Unlock(), holdfast.ErrNotHeld)

		eventsA := e.wantEvents(a, holdfast.Acquired, holdfast.Released, holdfast.StoodBack)
		if ev := eventsA[0]; ev.Name != "k" || ev.Token != l.Token() || ev.Owner != a.ID()[:8] || ev.Waited != 0 || ev.Err != nil {
			t.Errorf("unexpected Acquired event %+v", ev)
		}
		if ev := eventsA[1]; ev.Name != "k" || ev.Token != l.Token() || ev.Held != 5*time.Second || ev.Err != nil {
			t.Errorf("unexpected Released event %+v", ev)
		}
		eventsB := e.wantEvents(b, holdfast.Acquired, holdfast.Released)
		if ev := eventsB[0]; ev.Token != l2.Token() || ev.Waited != 5*time.Second {
			t.Errorf("unexpected Acquired event %+v", ev)
		}
		if ev := eventsB[1]; ev.Held != time.Second {
			t.Errorf("unexpected Released event %+v", ev)
		}
	})
}

// A failed acquire emits a Waited event with the error that the call returns.
func TestEventsOfFailure(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		l := e.lock(a, "k", nil)
		_, err := b.Mutex("k", nil).TryLock(e.Context())
		if ev := e.wantEvents(b, holdfast.Waited)[0]; ev.Err != err || ev.Waited != 0 || ev.Name != "k" {
			t.Errorf("Waited event = %+v, want error %v", ev, err)
		}
		_, err = b.Mutex("k", &holdfast.MutexOptions{Wait: time.Second}).Lock(e.Context())
		if ev := e.wantEvents(b, holdfast.Waited)[0]; ev.Err != err || ev.Waited != time.Second {
			t.Errorf("Waited event = %+v, want error %v", ev, err)
		}
		e.unlock(l)
	})
}

// Each store error that Lock retries emits an AcquireFailed event.
func TestEventsOfRetries(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		e.warmUp(a)
		e.wantEvents(a, holdfast.Acquired, holdfast.Released)
		full := fmt.Errorf("%w %w: the disk is full", driver.ErrRefused, driver.ErrTemporary)
		refusal := drivertest.Fault{LoseRequest: true, Err: full}
		a.net.Next(drivertest.Try, refusal, refusal)
		l := e.lock(a, "k", nil)
		for _, ev := range e.wantEvents(a, holdfast.AcquireFailed, holdfast.AcquireFailed, holdfast.Acquired)[:2] {
			if ev.Name != "k" || !errors.Is(ev.Err, holdfast.ErrRefused) || !strings.Contains(ev.Err.Error(), "the disk is full") {
				t.Errorf("AcquireFailed event = %+v, want error %v", ev, full)
			}
		}
		e.unlock(l)
	})
}

// The observer receives the values of the context that acquired the lock.
func TestObserverContext(t *testing.T) {
	inBubble(t, func(e *env) {
		var mu sync.Mutex // guards values
		values := map[holdfast.EventKind]any{}
		s := drivertest.NewFaulty(e.srv.Store())
		c, err := holdfast.New(s, &holdfast.Options{Observer: func(ctx context.Context, ev holdfast.Event) {
			mu.Lock()
			defer mu.Unlock()
			values[ev.Kind] = ctx.Value(valueKey{})
		}})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(context.WithValue(e.Context(), valueKey{}, "v"))
		l, err := c.Mutex("k", ttlOptions).Lock(ctx)
		if err != nil {
			t.Fatal(err)
		}
		cancel()
		s.Partition(driver.ErrUnavailable)
		synctest.Sleep(ttl)
		l.Unlock()
		for _, kind := range []holdfast.EventKind{holdfast.Acquired, holdfast.RenewalFailed, holdfast.Lost, holdfast.Released} {
			if values[kind] != "v" {
				t.Errorf("%v event: context value = %v, want v", kind, values[kind])
			}
		}
		s.Heal()
		if err := c.Close(e.Context()); err != nil {
			t.Error(err)
		}
	})
}

// A lease that ends before Unlock emits one Lost event with the cause. The Released
// event carries the error that Unlock returns.
func TestEventsOfLoss(t *testing.T) {
	for _, c := range []struct {
		name   string
		opts   *holdfast.MutexOptions
		at     time.Duration // when the lease ends
		end    func(e *env, a *client)
		cause  error
		unlock error
	}{
		{"deadline", &holdfast.MutexOptions{TTL: ttl, NoRenew: true}, leaseDuration, func(*env, *client) {}, holdfast.ErrLost, holdfast.ErrLost},
		{"gone", ttlOptions, renewInterval, func(e *env, a *client) { e.dropHold(a, "k") }, holdfast.ErrLost, holdfast.ErrLost},
		{"MaxHold", &holdfast.MutexOptions{TTL: ttl, MaxHold: leaseDuration}, leaseDuration, func(*env, *client) {}, holdfast.ErrMaxHold, nil},
		{"closed", ttlOptions, 0, func(e *env, a *client) { startClose(a, e.Context()) }, holdfast.ErrClosed, nil},
		{"revoked", ttlOptions, 0, func(e *env, a *client) {
			a.net.Break(e.Context(), "k", a.calls(drivertest.Try)[0].Owner, 1, false)
		}, holdfast.ErrRevoked, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a := e.open(nil)
				start := time.Now()
				l := e.lock(a, "k", c.opts)
				c.end(e, a)
				e.sleepTo(start, c.at)
				lost := e.wantEvents(a, holdfast.Acquired, holdfast.Lost)[1]
				if !errors.Is(lost.Err, c.cause) || lost.Token != l.Token() || lost.Held != c.at {
					t.Errorf("Lost event = %+v, want cause %v", lost, c.cause)
				}
				err := l.Unlock()
				if !errors.Is(err, c.unlock) {
					t.Errorf("Unlock: %v, want %v", err, c.unlock)
				}
				time.Sleep(time.Minute)
				if ev := e.wantEvents(a, holdfast.Released)[0]; !errors.Is(err, ev.Err) {
					t.Errorf("Released event has error %v, but Unlock returned %v", ev.Err, err)
				}
			})
		})
	}
}

// No loss is reported once Unlock has begun, even if a concurrent renewal finds no
// hold or the deadline passes.
func TestNoLossAfterUnlock(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		const rounds = 500
		for range rounds {
			start := time.Now()
			l := e.lock(a, "k", ttlOptions)
			a.net.Plan(func(c drivertest.Call) drivertest.Fault {
				return drivertest.Fault{Before: rand.N(5 * time.Millisecond), After: rand.N(5 * time.Millisecond)}
			})
			time.Sleep(time.Until(start.Add(renewInterval - 5*time.Millisecond + rand.N(15*time.Millisecond))))
			e.unlock(l)
			if n := len(a.events.of(holdfast.Lost)); n > 0 {
				t.Fatalf("got %d Lost events, want 0", n)
			}
		}
		if renewals := len(a.calls(drivertest.Renew)); renewals == 0 || renewals == rounds {
			t.Errorf("test is ineffective: %d of %d rounds sent a renewal", renewals, rounds)
		}
		a.net.Plan(nil)
		time.Sleep(time.Minute)
		e.wantNoEvents(a, holdfast.Lost, holdfast.RenewalFailed, holdfast.RenewedLate, holdfast.GivenBack)
	})
}

// An Unlock that waits for an unresponsive store until the deadline causes no Lost
// event and no further renewal.
func TestUnlockPastDeadline(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		start := time.Now()
		l := e.lock(a, "k", &holdfast.MutexOptions{TTL: ttl, NoRenew: true})
		a.net.Partition(nil)
		e.sleepTo(start, leaseDuration-time.Second)
		e.wantErr(l.Unlock(), holdfast.ErrUnavailable)
		time.Sleep(time.Minute)
		e.wantEvents(a, holdfast.Acquired, holdfast.Released)
		if n := len(a.calls(drivertest.Renew)); n > 0 {
			t.Errorf("got %d renewals, want 0", n)
		}
		a.net.Heal()
	})
}

func (e *env) wantNoEvents(c *client, kinds ...holdfast.EventKind) {
	e.Helper()
	synctest.Wait()
	for _, kind := range kinds {
		if es := c.events.of(kind); len(es) > 0 {
			e.Errorf("unexpected events %v", es)
		}
	}
}

// The store's subscription events are forwarded to the observer.
func TestEventsOfSubscription(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		a.net.Tell(driver.Event{Kind: driver.SubscriptionDown, Err: driver.ErrUnavailable})
		a.net.Tell(driver.Event{Kind: driver.SubscriptionUp})
		es := e.wantEvents(a, holdfast.SubscriptionDown, holdfast.SubscriptionUp)
		e.wantErr(es[0].Err, driver.ErrUnavailable)
	})
}

func TestEventNames(t *testing.T) {
	seen := map[string]bool{}
	for k := holdfast.Acquired; k <= holdfast.StayingOut; k++ {
		if s := k.String(); s == "" || s == "unknown" || seen[s] {
			t.Errorf("event kind %d has a missing or duplicate name %q", k, s)
		}
		seen[k.String()] = true
	}
	if s := (holdfast.StayingOut + 1).String(); s != "unknown" {
		t.Errorf("name of an undefined event kind = %q, want unknown", s)
	}
}

// Err and Check never call the observer, because their caller may hold a mutex that
// the observer needs. The renewer reports the loss instead.
func TestCheckDoesNotCallObserver(t *testing.T) {
	onMachine(t, 0, func(e *env, a *client, m *machine) {
		l := e.lock(a, "k", ttlOptions)
		synctest.Wait()      // wait until the renewer is idle
		m.suspend(time.Hour) // the renewer has not detected this yet
		if l.Context().Err() == nil || l.Check() == nil {
			t.Error("lease is still valid after its deadline")
		}
		if es := a.events.of(holdfast.Lost); len(es) > 0 {
			t.Errorf("Err or Check called the observer with %v", es)
		}
		time.Sleep(time.Second)
		if es := a.events.of(holdfast.Lost); len(es) != 1 {
			t.Errorf("Lost events = %v, want one", es)
		}
		e.wantErr(l.Unlock(), holdfast.ErrLost)
	})
}

// The observer receives the context values of the call that acquired the lock, even
// if another call sent the request.
func TestObserverValues(t *testing.T) {
	inBubble(t, func(e *env) {
		net := drivertest.NewFaulty(e.srv.Store())
		var released atomic.Value
		c, err := holdfast.New(net, &holdfast.Options{Observer: func(ctx context.Context, ev holdfast.Event) {
			if ev.Kind == holdfast.Released {
				released.Store(ctx.Value(valueKey{}))
			}
		}})
		if err != nil {
			t.Fatal(err)
		}
		net.Next(drivertest.Try, drivertest.Fault{After: time.Second})
		first, cancel := context.WithCancel(context.WithValue(e.Context(), valueKey{}, "first"))
		canceled := make(chan error)
		go func() {
			_, err := c.Mutex("k", nil).Lock(first)
			canceled <- err
		}()
		synctest.Wait()
		time.AfterFunc(500*time.Millisecond, cancel)
		l, err := c.Mutex("k", nil).Lock(context.WithValue(e.Context(), valueKey{}, "second"))
		if err != nil {
			t.Fatal(err)
		}
		e.wantErr(<-canceled, context.Canceled)
		e.unlock(l)
		if got := released.Load(); got != "second" {
			t.Errorf("the observer got the values of the %v call", got)
		}
		if err := c.Close(e.Context()); err != nil {
			t.Error(err)
		}
	})
}

// The loss ends a hold even if the holder notices it and unlocks before the event is sent.
func TestLossEndsHold(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.must(a.Mutex("x", nil).Lock(e.Context()))
		l.Bind(unlockOnCancel(e.Context(), l))
		owner := a.net.Calls(drivertest.Try)[0].Owner
		a.net.Tell(driver.Event{Kind: driver.Revoked, Name: "x", Owner: owner})
		es := e.wantEvents(a, holdfast.Acquired, holdfast.Released, holdfast.Lost)
		if es[0].Ends || es[1].Ends || !es[2].Ends {
			e.Errorf("events = %+v, want Ends for the loss only", es)
		}
	})
}

// unlockOnCancel returns a context that unlocks l while one of its children is being canceled.
func unlockOnCancel(parent context.Context, l *holdfast.Lease) context.Context {
	return &unlockingContext{Context: parent, done: make(chan struct{}), lease: l}
}

type unlockingContext struct {
	context.Context
	done  chan struct{}
	lease *holdfast.Lease
}

func (c *unlockingContext) Done() <-chan struct{} { return c.done }

// AfterFunc registers a child, which calls stop when it is canceled.
func (c *unlockingContext) AfterFunc(func()) (stop func() bool) {
	return func() bool { return c.lease.Unlock() == nil }
}

func TestHeldTimeOfMulti(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		y := e.must(b.Mutex("y", nil).Lock(e.Context()))
		time.AfterFunc(2*time.Second, func() { y.Unlock() })
		l, err := a.Multi([]string{"x", "y"}, &holdfast.MultiOptions{MaxHold: time.Hour}).Lock(e.Context())
		e.noErr(err)
		e.noErr(l.Lease("x").Unlock())
		if es := e.wantEvents(a, holdfast.Acquired, holdfast.Acquired, holdfast.Released); es[2].Held < 2*time.Second {
			e.Errorf("Held = %v, want the time since the grant", es[2].Held)
		}
		e.noErr(l.Unlock())
	})
}
