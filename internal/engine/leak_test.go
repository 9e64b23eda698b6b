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

// Binding a lease to its own context does not keep the lease reachable.
func TestForgottenWithItsContext(t *testing.T) {
	runLeakTest(t, func(t *testing.T, x *leakTest) {
		l := x.lock(t.Context(), "k")
		l.Bind(l.Context())
		x.collectUntil("leak reported", func() bool { return x.leaked() == 1 })
	})
}

// A lease that becomes unreachable without Unlock is no longer renewed.
func TestForgottenLease(t *testing.T) {
	runLeakTest(t, func(t *testing.T, x *leakTest) {
		token := x.lock(t.Context(), "k").Token()
		x.collectUntil("leak reported", func() bool { return x.leaked() == 1 })
		x.collectUntil("free", func() bool { return x.free("k") })
		if ev := x.events.of(holdfast.Leaked)[0]; ev.Name != "k" || ev.Token != token || ev.Held <= 0 {
			t.Errorf("unexpected Leaked event %+v", ev)
		}
		if es := x.events.of(holdfast.Lost); len(es) > 0 {
			t.Errorf("unexpected Lost events %v", es)
		}
	})
}

// A reentrant hold is reported as leaked once all its leases are unreachable,
// although the inner lease's context refers to the outer lease.
func TestForgottenReentry(t *testing.T) {
	runLeakTest(t, func(t *testing.T, x *leakTest) {
		func() {
			outer := x.lock(t.Context(), "k")
			inner := x.lock(outer.Context(), "k")
			if inner.Token() != outer.Token() {
				t.Error("the nested acquire got a different hold")
			}
		}()
		x.collectUntil("leak reported", func() bool { return x.leaked() == 1 })
		x.collectUntil("free", func() bool { return x.free("k") })
	})
}

// One reachable lease is enough to keep a reentrant hold renewed.
func TestHalfForgottenReentry(t *testing.T) {
	runLeakTest(t, func(t *testing.T, x *leakTest) {
		outer := x.lock(t.Context(), "k")
		x.lock(outer.Context(), "k")
		x.waitRenewed()
		if err := outer.Check(); err != nil || x.leaked() > 0 {
			t.Errorf("Check = %v with %d Leaked events, want nil and 0", err, x.leaked())
		}
		if err := outer.Unlock(); err != nil {
			t.Error(err)
		}
		x.collectUntil("leak reported", func() bool { return x.leaked() == 1 }) // the inner level
		x.collectUntil("free", func() bool { return x.free("k") })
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

// A lease's Done channel is closed even if the caller kept only the channel.
func TestDoneOfForgottenLease(t *testing.T) {
	for name, noRenew := range map[string]bool{"renewed": false, "not renewed": true} {
		t.Run(name, func(t *testing.T) {
			runLeakTest(t, func(t *testing.T, x *leakTest) {
				l, err := x.c.Mutex("k", &holdfast.MutexOptions{TTL: shortTTL, NoRenew: noRenew}).Lock(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				done := l.Context().Done()
				x.collectUntil("done", func() bool {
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
