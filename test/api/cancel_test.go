package api

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/timerq"
)

// networks maps names to fault generators. Delays are multiples of 20 ms, so
// canceling at 10 ms steps interrupts a call both during and at the end of each
// delay.
var networks = map[string]func(r *rand.Rand) drivertest.Fault{
	"healthy": func(*rand.Rand) drivertest.Fault { return drivertest.Fault{} },
	"slow": func(*rand.Rand) drivertest.Fault {
		return drivertest.Fault{Before: 20 * time.Millisecond, After: 20 * time.Millisecond}
	},
	"loses requests": func(r *rand.Rand) drivertest.Fault {
		return drivertest.Fault{Before: 20 * time.Millisecond, LoseRequest: r.IntN(2) == 0}
	},
	"loses replies": func(r *rand.Rand) drivertest.Fault {
		return drivertest.Fault{Before: 20 * time.Millisecond, LoseReply: r.IntN(2) == 0}
	},
	"duplicates": func(r *rand.Rand) drivertest.Fault {
		return drivertest.Fault{Before: 20 * time.Millisecond, Again: []time.Duration{
			time.Duration(r.IntN(10)) * 20 * time.Millisecond,
			time.Duration(r.IntN(100)) * 20 * time.Millisecond,
		}}
	},
	"mixed faults": func(r *rand.Rand) drivertest.Fault {
		f := drivertest.Fault{
			Before:    time.Duration(r.IntN(4)) * 20 * time.Millisecond,
			After:     time.Duration(r.IntN(4)) * 20 * time.Millisecond,
			LoseReply: r.IntN(4) == 0, LoseRequest: r.IntN(4) == 0,
		}
		if r.IntN(3) == 0 {
			f.Again = []time.Duration{time.Duration(r.IntN(50)) * 20 * time.Millisecond}
		}
		return f
	},
}

// A canceled acquire returns immediately at any point, and any hold that it
// requested is eventually released.
func TestCancelAnywhere(t *testing.T) {
	for name, network := range networks {
		for _, held := range []bool{false, true} {
			for at := time.Duration(0); at <= 300*time.Millisecond; at += 10 * time.Millisecond {
				t.Run(fmt.Sprintf("%s/held=%v/%v", name, held, at), func(t *testing.T) {
					inBubble(t, func(e *env) { cancelAt(e, network, held, at) })
				})
			}
		}
	}
}

const cancelTTL = 3 * time.Second

func cancelAt(e *env, network func(*rand.Rand) drivertest.Fault, held bool, at time.Duration) {
	if held { // another client holds the lock at first
		l := e.lock(e.open(nil), "k", nil)
		time.AfterFunc(110*time.Millisecond, func() { l.Unlock() })
	}
	synctest.Wait()
	idle := e.goroutines()
	a := e.open(nil)
	a.Holder(e.Context(), "k") // any reply counts as first contact
	a.net.Plan(func(c drivertest.Call) drivertest.Fault {
		return network(rand.New(rand.NewPCG(uint64(c.N), uint64(at))))
	})

	calls := map[string]func(context.Context){
		"Lock": func(ctx context.Context) {
			l, err := a.Mutex("k", &holdfast.MutexOptions{TTL: cancelTTL}).Lock(ctx)
			if err == nil {
				<-ctx.Done()
				go l.Unlock()
			}
		},
		"TryLock": func(ctx context.Context) {
			l, err := a.Mutex("k", &holdfast.MutexOptions{TTL: cancelTTL}).TryLock(ctx)
			if err == nil {
				go l.Unlock()
			}
		},
		"Lock and forget": func(ctx context.Context) {
			a.Mutex("k", &holdfast.MutexOptions{TTL: cancelTTL, NoRenew: true}).Lock(ctx)
		},
	}
	ctx, cancel := context.WithCancel(context.Background())
	returned := make(chan string, len(calls))
	for what, call := range calls {
		go func() {
			call(ctx)
			returned <- what
		}()
	}
	synctest.Sleep(at)
	cancel()
	canceledAt := time.Now()
	for range calls {
		what := <-returned
		if late := time.Since(canceledAt); late > 0 {
			e.Errorf("%s returned %v after its context ended", what, late)
		}
	}
	synctest.Sleep(3*cancelTTL + time.Second) // covers NotAfter + TTL and the last duplicates
	if n := holdsOf(a.Client); n > 0 {
		e.Errorf("%d holds are left", n)
	}
	if n := pendingReleases(a.Client); n > 0 {
		e.Errorf("%d background releases are left", n)
	}
	if n := queuesOf(a.Client); n > 0 {
		e.Errorf("%d local queues are left", n)
	}
	if !e.free("k") {
		e.Error("lock is still held")
	}
	// The renewer, reaper and timer queue goroutines run until Close.
	if n := e.goroutines() - idle; n > 3 {
		e.Errorf("%d goroutines are left", n)
	}
}

// If the context ends while Do is waiting, the function does not run. If it ends
// later, the function's context ends too.
func TestCancelDo(t *testing.T) {
	for at := time.Duration(0); at <= 200*time.Millisecond; at += 10 * time.Millisecond {
		t.Run(at.String(), func(t *testing.T) {
			inBubble(t, func(e *env) {
				a := e.open(nil)
				a.net.Plan(func(drivertest.Call) drivertest.Fault {
					return drivertest.Fault{Before: 40 * time.Millisecond, After: 40 * time.Millisecond}
				})
				ctx, cancel := context.WithTimeout(context.Background(), at)
				defer cancel()
				ran := false
				err := a.Do(ctx, "k", func(ctx context.Context, l *holdfast.Lease) error {
					ran = true
					<-ctx.Done()
					return ctx.Err()
				})
				e.wantErr(err, context.DeadlineExceeded)
				// At 80 ms the grant races with the timeout.
				if want := at > 80*time.Millisecond; ran != want && at != 80*time.Millisecond {
					e.Errorf("ran = %v, want %v", ran, want)
				}
				synctest.Sleep(10 * time.Second)
				if !e.free("k") || pendingReleases(a.Client) > 0 {
					e.Error("lock is still held")
				}
			})
		})
	}
}

// A grant whose caller has canceled is released promptly, long before its TTL
// expires.
func TestAbandonedGrantIsReleased(t *testing.T) {
	for _, test := range []struct {
		name  string
		fault drivertest.Fault
		free  time.Duration // time from the call until the lock is free
	}{
		{"slow reply", drivertest.Fault{After: time.Second}, time.Second},
		{"slow request", drivertest.Fault{Before: time.Second}, time.Second},
		{"lost reply", drivertest.Fault{LoseReply: true}, 3 * time.Second},
		{"broken connection", drivertest.Fault{LoseReply: true, Err: driver.ErrUnknown}, 0},
		{"duplicate after a broken connection", drivertest.Fault{
			LoseRequest: true, Err: driver.ErrUnknown, Again: []time.Duration{2 * time.Second},
		}, 3 * time.Second},
		{"duplicate of a lost request", drivertest.Fault{LoseRequest: true, Again: []time.Duration{2 * time.Second}}, 3 * time.Second},
	} {
		for how, lock := range map[string]func(*holdfast.Mutex, context.Context) (*holdfast.Lease, error){
			"Lock": (*holdfast.Mutex).Lock, "TryLock": (*holdfast.Mutex).TryLock,
		} {
			t.Run(test.name+"/"+how, func(t *testing.T) {
				inBubble(t, func(e *env) {
					a := e.open(nil)
					e.unlock(e.lock(a, "contact", nil))
					a.net.Next(drivertest.Try, test.fault)
					ctx, cancel := context.WithTimeout(e.Context(), 500*time.Millisecond)
					defer cancel()
					start := time.Now()
					go lock(a.Mutex("k", &holdfast.MutexOptions{TTL: time.Hour}), ctx)
					synctest.Wait()
					cancel()
					synctest.Sleep(time.Until(start.Add(test.free + 50*time.Millisecond)))
					if !e.free("k") {
						t.Errorf("lock is still held %v after the call", time.Since(start))
					}
					time.Sleep(5 * time.Second)
					if n := pendingReleases(a.Client); n > 0 {
						t.Errorf("%d background releases are left", n)
					}
				})
			})
		}
	}
}

// While the store has been fast, Lock sends its request inline, on the caller's
// goroutine. Canceling such a call returns immediately and does not delay the next
// waiter.
func TestCancelInlineRequest(t *testing.T) {
	for _, fault := range []drivertest.Fault{{Before: time.Second}, {After: time.Second}, {LoseRequest: true}} {
		inBubble(t, func(e *env) {
			a := e.open(nil)
			e.unlock(e.lock(a, "contact", nil))
			a.net.Next(drivertest.Try, fault)
			ctx, cancel := context.WithTimeout(e.Context(), 100*time.Millisecond)
			defer cancel()
			start := time.Now()
			first, second := make(chan time.Duration, 1), make(chan time.Duration, 1)
			go func() {
				l, err := a.Mutex("k", nil).Lock(ctx)
				if err == nil {
					e.unlock(l) // The second call would wait forever.
				}
				e.wantErr(err, context.DeadlineExceeded)
				first <- time.Since(start)
			}()
			synctest.Wait()
			go func() {
				e.unlock(e.lock(a, "k", nil))
				second <- time.Since(start)
			}()
			if took := <-first; took != 100*time.Millisecond {
				t.Errorf("%+v: canceled Lock returned after %v, want 100ms", fault, took)
			}
			if took := <-second; took != 100*time.Millisecond {
				t.Errorf("%+v: next waiter acquired the lock after %v, want 100ms", fault, took)
			}
			time.Sleep(5 * time.Second)
			if !e.free("k") {
				t.Errorf("%+v: the late request left the lock held", fault)
			}
		})
	}
}

// A canceled caller's request may arrive after the next waiter has released the lock
// or canceled too. The resulting hold is released promptly.
func TestCanceledRequestArrivesLate(t *testing.T) {
	for name, second := range map[string]struct {
		fault   drivertest.Fault
		timeout time.Duration
	}{
		"next unlocks": {drivertest.Fault{}, time.Hour},
		"next cancels": {drivertest.Fault{After: 50 * time.Millisecond}, 40 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a := e.open(nil)
				e.unlock(e.lock(a, "contact", nil))
				a.net.Next(drivertest.Try, drivertest.Fault{Before: 200 * time.Millisecond}, second.fault)
				start := time.Now()
				lock := func(timeout time.Duration) {
					ctx, cancel := context.WithTimeout(e.Context(), timeout)
					defer cancel()
					if l, err := a.Mutex("k", nil).Lock(ctx); err == nil {
						e.unlock(l)
					}
				}
				go lock(100 * time.Millisecond)
				synctest.Wait()
				go lock(100*time.Millisecond + second.timeout)
				e.sleepTo(start, 190*time.Millisecond)
				if !e.free("k") {
					t.Error("the next waiter still holds the lock")
				}
				e.sleepTo(start, time.Second)
				if !e.free("k") {
					t.Error("the canceled caller's late request left the lock held")
				}
			})
		})
	}
}

// slowErrContext is a context whose Err waits until all other goroutines block.
type slowErrContext struct{ context.Context }

func (s slowErrContext) Err() error {
	synctest.Wait()
	return s.Context.Err()
}

// An inline request belongs only to its caller. A second waiter that fails with the
// same error and retries immediately is not affected by the first caller's context.
func TestInlineRequestServesOnlyItsCaller(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		e.unlock(e.lock(a, "contact", nil))
		a.net.Next(drivertest.Try,
			drivertest.Fault{Before: 20 * time.Millisecond, LoseRequest: true, Err: driver.ErrRefused},
			drivertest.Fault{After: time.Second})
		ctx, cancel := context.WithTimeout(e.Context(), 100*time.Millisecond)
		defer cancel()
		start := time.Now()
		first, second := make(chan time.Duration, 1), make(chan time.Duration, 1)
		go func() {
			_, err := a.Mutex("k", nil).Lock(slowErrContext{ctx})
			e.wantErr(err, holdfast.ErrRefused)
			first <- time.Since(start)
		}()
		time.Sleep(10 * time.Millisecond)
		go func() {
			_, err := a.Mutex("k", nil).Lock(e.Context())
			e.wantErr(err, holdfast.ErrRefused)
			ctx, cancel := context.WithTimeout(e.Context(), time.Minute)
			defer cancel()
			if l, err := a.Mutex("k", nil).Lock(ctx); err != nil {
				e.Errorf("retried Lock: %v", err)
			} else {
				e.unlock(l)
			}
			second <- time.Since(start)
		}()
		if took := <-first; took != 20*time.Millisecond {
			t.Errorf("refused Lock returned after %v, want 20ms", took)
		}
		if took := <-second; took != 1020*time.Millisecond {
			t.Errorf("retried Lock returned after %v, want 1.02s", took)
		}
	})
}

// slowLeaveStore has a slow Leave and records whether a Try overlapped it.
type slowLeaveStore struct {
	*drivertest.Faulty
	leaving, overlapped atomic.Bool
}

func (s *slowLeaveStore) Leave(string) {
	s.leaving.Store(true)
	time.Sleep(10 * time.Millisecond)
	s.leaving.Store(false)
}

func (s *slowLeaveStore) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	if s.leaving.Load() {
		s.overlapped.Store(true)
	}
	return s.Faulty.Try(ctx, r)
}

// Leave finishes before the next request with the same owner ID starts. Otherwise it
// could interrupt that request.
func TestLeaveFinishesBeforeNextRequest(t *testing.T) {
	inBubble(t, func(e *env) {
		s := &slowLeaveStore{Faulty: drivertest.NewFaulty(e.srv.Store())}
		c, err := holdfast.New(s, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close(e.Context())
		a := &client{Client: c, net: s.Faulty}
		e.unlock(e.lock(a, "contact", nil))
		s.Next(drivertest.Try, drivertest.Fault{LoseRequest: true})
		ctx, cancel := context.WithTimeout(e.Context(), 100*time.Millisecond)
		defer cancel()
		canceled := make(chan error, 1)
		go func() { _, err := c.Mutex("k", nil).Lock(ctx); canceled <- err }()
		synctest.Wait()
		e.unlock(e.lock(a, "k", nil))
		e.wantErr(<-canceled, context.DeadlineExceeded)
		if s.overlapped.Load() {
			t.Error("Try was called while Leave was still running")
		}
	})
}

// A grant that races with cancellation is either delivered or released, never
// orphaned.
func TestGrantRacesWithCancel(t *testing.T) {
	for i := range 200 {
		inBubble(t, func(e *env) {
			a := e.open(nil)
			a.net.Next(drivertest.Try, drivertest.Fault{Before: time.Second})
			ctx, cancel := context.WithTimeout(e.Context(), time.Second)
			defer cancel()
			for range 8 { // cancel several waiters at once to widen the race
				go func() {
					l, err := a.Mutex("k", nil).Lock(ctx)
					if err != nil {
						return
					}
					if err := l.Unlock(); err != nil {
						t.Errorf("round %d: unlock: %v", i, err)
					}
				}()
			}
			synctest.Sleep(2 * time.Second)
			if !e.free("k") {
				t.Fatalf("round %d: the hold was orphaned", i)
			}
		})
	}
}

// Background releases do not accumulate during a long outage, because each is
// dropped once its hold's TTL has passed.
func TestBackgroundReleasesAreBounded(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		e.warmUp(a)
		a.net.Partition(nil)
		var half int
		for i := range 4000 {
			ctx, cancel := context.WithTimeout(e.Context(), 50*time.Millisecond)
			if _, err := a.Mutex(fmt.Sprint(i), nil).TryLock(ctx); err == nil {
				t.Fatal("TryLock succeeded during a partition")
			}
			cancel()
			if i == 2000 {
				half = pendingReleases(a.Client)
			}
		}
		if n := pendingReleases(a.Client); n > half+half/10 { // the count should have reached a steady state
			t.Errorf("%d background releases after 200 s, %d after 100 s", n, half)
		}
		a.net.Heal()
	})
}

// batchingStore replies slowly, and records whether each request came from its caller's goroutine.
type batchingStore struct {
	driver.Store
	batches bool
	inline  []bool
}

func (*batchingStore) Leave(string)  {}
func (*batchingStore) ArmsContexts() {}

func (s *batchingStore) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	request := ctx.(*timerq.Context)
	if s.inline = append(s.inline, request.Canceled() != nil); !s.batches {
		request.Arm()
	}
	time.Sleep(20 * time.Millisecond)
	return s.Store.Try(context.Background(), r)
}

func TestSlowRequestsStayInlineOnlyInBatches(t *testing.T) {
	for _, batches := range []bool{true, false} {
		inBubble(t, func(e *env) {
			s := &batchingStore{Store: e.srv.Store(), batches: batches}
			c, err := holdfast.New(s, nil)
			e.noErr(err)
			defer c.Close(e.Context())
			for range 2 {
				e.unlock(e.must(c.Mutex("k", nil).Lock(e.Context())))
				synctest.Wait() // Otherwise the first acquisition may still run, and serve the second call.
			}
			if s.inline[1] != batches {
				t.Errorf("batches = %t, but inline = %v", batches, s.inline)
			}
		})
	}
}
