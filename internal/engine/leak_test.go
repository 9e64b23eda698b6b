package engine_test

import (
	"context"
	"runtime"
	"runtime/metrics"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// leakTest is a client in virtual time whose leases the garbage collector may find.
type leakTest struct {
	*testing.T
	c      *holdfast.Client
	net    *drivertest.Faulty
	events *events
}

const shortTTL = 5 * time.Second

var shortLease = &holdfast.MutexOptions{TTL: shortTTL, Reentrant: true}

func runLeakTest(t *testing.T, f func(t *testing.T, x *leakTest)) {
	inBubble(t, func(w *world) {
		c := w.open(nil)
		f(w.T, &leakTest{T: w.T, c: c.Client, net: c.net, events: c.events})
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

// lock takes name under ctx and returns what the caller keeps of the lease.
func (x *leakTest) lock(ctx context.Context, name string) *holdfast.Lease {
	x.Helper()
	l, err := x.c.Mutex(name, shortLease).Lock(ctx)
	if err != nil {
		x.Fatal(err)
	}
	return l
}

// until collects garbage once a second until done, for half a minute at most.
func (x *leakTest) until(what string, done func() bool) {
	x.Helper()
	for range 30 {
		if synctest.Wait(); done() {
			return
		}
		collectGarbage()
		time.Sleep(time.Second)
	}
	x.Fatalf("in half a minute: not %s", what)
}

// renewed waits for two renewals: a leak is noticed by the second.
func (x *leakTest) renewed() {
	x.Helper()
	x.net.Forget()
	x.until("renewed", func() bool { return len(x.net.Calls(drivertest.Renew)) >= 2 || len(x.events.of(holdfast.Lost)) > 0 })
	if es := x.events.of(holdfast.Lost); len(es) > 0 {
		x.Fatalf("lost: %v", es)
	}
}

func (x *leakTest) leaked() int { return len(x.events.of(holdfast.Leaked)) }

func (x *leakTest) free(name string) bool {
	l, err := x.c.Mutex(name, nil).TryLock(context.Background())
	return err == nil && l.Unlock() == nil
}

// A context that is bound to its own lease does not keep that alive.
func TestForgottenWithItsContext(t *testing.T) {
	runLeakTest(t, func(t *testing.T, x *leakTest) {
		l := x.lock(t.Context(), "k")
		l.Bind(l.Context())
		x.until("told of the leak", func() bool { return x.leaked() == 1 })
	})
}

// A lease that was forgotten without Unlock is renewed no longer.
func TestForgottenLease(t *testing.T) {
	runLeakTest(t, func(t *testing.T, x *leakTest) {
		token := x.lock(t.Context(), "k").Token()
		x.until("told of the leak", func() bool { return x.leaked() == 1 })
		x.until("free", func() bool { return x.free("k") })
		if e := x.events.of(holdfast.Leaked)[0]; e.Name != "k" || e.Token != token || e.Held <= 0 {
			t.Errorf("told %+v", e)
		}
		if es := x.events.of(holdfast.Lost); len(es) > 0 {
			t.Errorf("told of a loss, too: %v", es)
		}
	})
}

// So is a lease that was entered again and forgotten at every level, although
// the inner one's context leads to the outer one.
func TestForgottenReentry(t *testing.T) {
	runLeakTest(t, func(t *testing.T, x *leakTest) {
		func() {
			outer := x.lock(t.Context(), "k")
			inner := x.lock(outer.Context(), "k")
			if inner.Token() != outer.Token() {
				t.Error("did not enter again")
			}
		}()
		x.until("told of the leak", func() bool { return x.leaked() == 1 })
		x.until("free", func() bool { return x.free("k") })
	})
}

// One level that is still in use keeps the hold.
func TestHalfForgottenReentry(t *testing.T) {
	runLeakTest(t, func(t *testing.T, x *leakTest) {
		outer := x.lock(t.Context(), "k")
		x.lock(outer.Context(), "k")
		x.renewed()
		if err := outer.Check(); err != nil || x.leaked() > 0 {
			t.Errorf("%v, %d leaks", err, x.leaked())
		}
		if err := outer.Unlock(); err != nil {
			t.Error(err)
		}
		x.until("told of the leak", func() bool { return x.leaked() == 1 }) // the inner level
		x.until("free", func() bool { return x.free("k") })
	})
}

// A lease that can be reached through a context is in use.
func TestLeaseInContext(t *testing.T) {
	runLeakTest(t, func(t *testing.T, x *leakTest) {
		for name, hide := range map[string]func(*holdfast.Lease) context.Context{
			"own":     func(l *holdfast.Lease) context.Context { return l.Context() },
			"bound":   func(l *holdfast.Lease) context.Context { return l.Bind(t.Context()) },
			"derived": func(l *holdfast.Lease) context.Context { return context.WithValue(l.Context(), valueKey{}, 1) },
		} {
			ctx := hide(x.lock(t.Context(), name))
			x.renewed()
			l, ok := holdfast.FromContext(ctx, name)
			if !ok || ctx.Err() != nil {
				t.Fatalf("%s: %v: not held", name, ctx.Err())
			}
			if err := l.Unlock(); err != nil {
				t.Error(err)
			}
		}
		if n := x.leaked(); n > 0 {
			t.Errorf("%d leaks were told", n)
		}
	})
}

// A lease that was unlocked is no leak.
func TestUnlockedLeaseIsNoLeak(t *testing.T) {
	runLeakTest(t, func(t *testing.T, x *leakTest) {
		for range 100 {
			if err := x.lock(t.Context(), "k").Unlock(); err != nil {
				t.Fatal(err)
			}
		}
		l := x.lock(t.Context(), "other")
		x.renewed()
		if err := l.Unlock(); err != nil || x.leaked() > 0 {
			t.Errorf("%v, %d leaks", err, x.leaked())
		}
	})
}

// Whoever kept nothing of a lease but its Done channel hears that it ended.
func TestDoneOfForgottenLease(t *testing.T) {
	for name, noRenew := range map[string]bool{"renewed": false, "not renewed": true} {
		t.Run(name, func(t *testing.T) {
			runLeakTest(t, func(t *testing.T, x *leakTest) {
				l, err := x.c.Mutex("k", &holdfast.MutexOptions{TTL: shortTTL, NoRenew: noRenew}).Lock(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				done := l.Context().Done()
				x.until("done", func() bool {
					select {
					case <-done:
						return true
					default:
						return false
					}
				})
			})
		})
	}
}
