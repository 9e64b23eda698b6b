package api

import (
	"context"
	"errors"
	"runtime"
	"runtime/metrics"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// leakTest is a client in virtual time that keeps no references to its leases, so
// the garbage collector can reclaim them.
type leakTest struct {
	*testing.T
	c      *holdfast.Client
	net    *drivertest.Faulty
	events *eventLog
}

const shortTTL = 5 * time.Second

var shortLease = &holdfast.MutexOptions{TTL: shortTTL, Reentrant: true}

func runLeakTest(t *testing.T, f func(t *testing.T, x *leakTest)) {
	inBubble(t, func(e *env) {
		c := e.open(nil)
		f(e.T, &leakTest{T: e.T, c: c.Client, net: c.net, events: c.events})
	})
}

// collectGarbage returns when the cleanups of all unreachable objects have run.
// They run outside the bubble, so synctest.Wait does not wait for them.
func collectGarbage() {
	runtime.GC()
	counts := []metrics.Sample{{Name: "/gc/cleanups/queued:cleanups"}, {Name: "/gc/cleanups/executed:cleanups"}}
	for metrics.Read(counts); counts[1].Value.Uint64() < counts[0].Value.Uint64(); metrics.Read(counts) {
		runtime.Gosched()
	}
}

// lock acquires name with ctx or fails the test.
func (x *leakTest) lock(ctx context.Context, name string) *holdfast.Lease {
	x.Helper()
	l, err := x.c.Mutex(name, shortLease).Lock(ctx)
	if err != nil {
		x.Fatal(err)
	}
	return l
}

// collectUntil runs the garbage collector once a second until done returns true, for
// at most 30 s.
func (x *leakTest) collectUntil(what string, done func() bool) {
	x.Helper()
	for range 30 {
		if synctest.Wait(); done() {
			return
		}
		collectGarbage()
		time.Sleep(time.Second)
	}
	x.Fatalf("condition not met within 30s: %s", what)
}

// waitRenewed waits for two renewals, by which time any leak has been detected.
func (x *leakTest) waitRenewed() {
	x.Helper()
	x.net.Forget()
	x.collectUntil("renewed", func() bool { return len(x.net.Calls(drivertest.Renew)) >= 2 || len(x.events.of(holdfast.Lost)) > 0 })
	if es := x.events.of(holdfast.Lost); len(es) > 0 {
		x.Fatalf("unexpected Lost events %v", es)
	}
}

func (x *leakTest) leaked() int { return len(x.events.of(holdfast.Leaked)) }

func (x *leakTest) free(name string) bool {
	l, err := x.c.Mutex(name, nil).TryLock(context.Background())
	return err == nil && l.Unlock() == nil
}

// A program that locks for its whole life may keep only a Done channel.
func TestDroppedLeaseStaysHeld(t *testing.T) {
	type lockFunc func(context.Context, *holdfast.Client) (done <-chan struct{}, err error)
	doneOf := func(l interface{ Context() context.Context }, err error) (<-chan struct{}, error) {
		if err != nil {
			return nil, err
		}
		return l.Context().Done(), nil
	}
	for name, lock := range map[string]lockFunc{
		"mutex": func(ctx context.Context, c *holdfast.Client) (<-chan struct{}, error) {
			return doneOf(c.Mutex("k", nil).Lock(ctx))
		},
		"reader": func(ctx context.Context, c *holdfast.Client) (<-chan struct{}, error) {
			return doneOf(c.RWMutex("k", nil).RLock(ctx))
		},
		"permit": func(ctx context.Context, c *holdfast.Client) (<-chan struct{}, error) {
			return doneOf(c.Semaphore("k", 1, nil).Acquire(ctx, 1))
		},
		"multi": func(ctx context.Context, c *holdfast.Client) (<-chan struct{}, error) {
			return doneOf(c.Multi([]string{"j", "k"}, nil).Lock(ctx))
		},
		"term": func(ctx context.Context, c *holdfast.Client) (<-chan struct{}, error) {
			return doneOf(c.Election("k", nil).Campaign(ctx, "address"))
		},
		"run": func(ctx context.Context, c *holdfast.Client) (<-chan struct{}, error) {
			return doneOf(c.Once("k", time.Hour, nil).Start(ctx))
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				c := e.open(nil)
				done, err := lock(e.Context(), c.Client)
				e.noErr(err)
				for range 3 {
					collectGarbage()
					time.Sleep(time.Minute)
				}
				select {
				case <-done:
					e.Fatal("the lease has ended")
				default:
				}
				_, err = c.Holder(e.Context(), "k")
				e.noErr(err)

				c.Close(e.Context())
				<-done
			})
		})
	}
}

func TestDroppedLeaseIsReportedOnceAndEndsAtMaxHold(t *testing.T) {
	runLeakTest(t, func(t *testing.T, x *leakTest) {
		l, err := x.c.Mutex("k", &holdfast.MutexOptions{TTL: shortTTL, MaxHold: time.Minute}).Lock(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		token := l.Token()
		l.Bind(l.Context()) // must not keep the lease reachable
		x.collectUntil("leak reported", func() bool { return x.leaked() == 1 })
		if ev := x.events.of(holdfast.Leaked)[0]; ev.Name != "k" || ev.Token != token || ev.Held <= 0 || ev.Ends {
			t.Errorf("unexpected Leaked event %+v", ev)
		}
		time.Sleep(time.Minute + shortTTL)
		lost := x.events.of(holdfast.Lost)
		if len(lost) != 1 || !lost[0].Ends || !errors.Is(lost[0].Err, holdfast.ErrMaxHold) {
			t.Errorf("got the Lost events %+v, want one for MaxHold that ends the hold", lost)
		}
		if n, free := x.leaked(), x.free("k"); n != 1 || !free {
			t.Errorf("got %d Leaked events and free = %t, want 1 and true", n, free)
		}
	})
}

func TestDroppedInnerLeaseKeepsTheLock(t *testing.T) {
	runLeakTest(t, func(t *testing.T, x *leakTest) {
		outer := x.lock(t.Context(), "k")
		x.lock(outer.Context(), "k")
		x.collectUntil("leak reported", func() bool { return x.leaked() == 1 })
		if err := outer.Unlock(); err != nil {
			t.Error(err)
		}
		if time.Sleep(time.Minute); x.free("k") {
			t.Error("the lock is free")
		}
	})
}

// A lease that is reachable through a context has not leaked.
func TestLeaseInContext(t *testing.T) {
	runLeakTest(t, func(t *testing.T, x *leakTest) {
		for name, wrap := range map[string]func(*holdfast.Lease) context.Context{
			"own":     func(l *holdfast.Lease) context.Context { return l.Context() },
			"bound":   func(l *holdfast.Lease) context.Context { return l.Bind(t.Context()) },
			"derived": func(l *holdfast.Lease) context.Context { return context.WithValue(l.Context(), valueKey{}, 1) },
		} {
			ctx := wrap(x.lock(t.Context(), name))
			x.waitRenewed()
			l, ok := holdfast.FromContext(ctx, name)
			if !ok || ctx.Err() != nil {
				t.Fatalf("%s context: lease is no longer held: %v", name, ctx.Err())
			}
			if err := l.Unlock(); err != nil {
				t.Error(err)
			}
		}
		if n := x.leaked(); n > 0 {
			t.Errorf("got %d Leaked events, want 0", n)
		}
	})
}

// A released lease is not reported as leaked.
func TestUnlockedLeaseIsNotLeaked(t *testing.T) {
	runLeakTest(t, func(t *testing.T, x *leakTest) {
		for range 100 {
			if err := x.lock(t.Context(), "k").Unlock(); err != nil {
				t.Fatal(err)
			}
		}
		l := x.lock(t.Context(), "other")
		x.waitRenewed()
		if err := l.Unlock(); err != nil || x.leaked() > 0 {
			t.Errorf("Unlock = %v with %d Leaked events, want nil and 0", err, x.leaked())
		}
	})
}

// A lease without renewals is dropped on purpose, as for a cool-down.
func TestDroppedLeaseWithNoRenewLastsForItsTTL(t *testing.T) {
	runLeakTest(t, func(t *testing.T, x *leakTest) {
		l, err := x.c.Mutex("k", &holdfast.MutexOptions{TTL: shortTTL, NoRenew: true}).Lock(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		done, deadline := l.Context().Done(), l.Deadline()
		collectGarbage()
		if <-done; !time.Now().Equal(deadline) || x.leaked() > 0 {
			t.Errorf("the lease ended at %v with %d Leaked events, want %v and none", time.Now(), x.leaked(), deadline)
		}
	})
}
