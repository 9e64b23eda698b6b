package api

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/engine"
	"github.com/holdfast-go/holdfast/internal/testutil/faulty"
)

// slots is a driver.Pacer that always asks for the same limit.
type slots int

func (n slots) Pace(set func(int)) { set(int(n)) }

// paced returns a client whose store has replied once, and starts a burst with n attempts.
func (e *env) paced(n slots) *client {
	e.interfaces = faulty.Interfaces{Pacer: n, PatientRenewals: 2}
	c := e.open(nil)
	e.interfaces = faulty.Interfaces{}
	e.unlock(e.lock(c, "warm-up", nil))
	c.net.Forget()
	return c
}

// throttle makes the server handle one request at a time. An attempt takes it d, and a renewal or
// a release a tenth of that.
func (c *client) throttle(d time.Duration) { c.net.Plan(throttled(d)) }

func throttled(d time.Duration) func(drivertest.Call) drivertest.Fault {
	var mu sync.Mutex
	var busyUntil time.Time
	cost := map[drivertest.Method]time.Duration{drivertest.Try: d, drivertest.Renew: d / 10, drivertest.Release: d / 10}
	return func(call drivertest.Call) drivertest.Fault {
		mu.Lock()
		defer mu.Unlock()
		if cost[call.Method] == 0 {
			return drivertest.Fault{}
		}
		delay := max(0, time.Until(busyUntil)) + cost[call.Method]
		busyUntil = time.Now().Add(delay)
		return drivertest.Fault{After: delay}
	}
}

type outcome struct {
	err  error
	took time.Duration
}

// burst starts n calls on distinct names. The function that it returns waits for them.
func burst(n int, call func(name string) error) (wait func() []outcome) {
	outcomes, start := make([]outcome, n), time.Now()
	var wg sync.WaitGroup
	for i := range outcomes {
		wg.Go(func() { outcomes[i] = outcome{call(fmt.Sprint("order:", i)), time.Since(start)} })
	}
	synctest.Wait()
	return func() []outcome {
		wg.Wait()
		return outcomes
	}
}

func (c *client) cycle(ctx context.Context, o *holdfast.MutexOptions) func(name string) error {
	return func(name string) error {
		return c.Mutex(name, o).Do(ctx, func(context.Context, *holdfast.Lease) error { return nil })
	}
}

func (c *client) tryCycle(ctx context.Context) func(name string) error {
	return func(name string) error {
		l, err := c.Mutex(name, nil).TryLock(ctx)
		if err == nil {
			_ = l.Unlock() // A slow release is no failure of TryLock.
		}
		return err
	}
}

// allSucceed fails the test unless all calls have succeeded within limit.
func (e *env) allSucceed(outcomes []outcome, limit time.Duration) {
	e.Helper()
	for _, o := range outcomes {
		if o.err != nil || o.took > limit {
			e.Fatalf("a call returned %v after %v, want nil within %v", o.err, o.took, limit)
		}
	}
}

// The burst lasts for longer than the calls' Patience, and than the held lock's TTL.
func TestBurstIsServedAtTheStoresPace(t *testing.T) {
	for _, initial := range []slots{2, 8, 64} { // the last is too many for this server
		inBubble(t, func(e *env) {
			c := e.paced(initial)
			leader := e.lock(c, "leader", nil)
			c.throttle(200 * time.Millisecond)
			e.allSucceed(burst(200, c.cycle(context.Background(), nil))(), 75*time.Second)
			e.noErr(leader.Check())
			if n := len(c.events.of(holdfast.AcquireFailed)); initial <= 8 && n > 0 {
				e.Errorf("%d attempts failed with an initial limit of %d", n, initial)
			}
			e.unlock(leader)
		})
	}
}

func TestTimeInLineShortensNoLimit(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.paced(1)
		c.net.Plan(func(call drivertest.Call) drivertest.Fault {
			if call.Method != drivertest.Try {
				return drivertest.Fault{}
			}
			if left := time.Until(call.Request.NotAfter); left != engine.DefaultTimeout {
				e.Errorf("the request for %s has %v", call.Name, left)
			}
			return drivertest.Fault{After: 2 * time.Second}
		})
		var mu sync.Mutex
		left := map[time.Duration]bool{}
		e.allSucceed(burst(10, func(name string) error {
			return c.Do(context.Background(), name, func(_ context.Context, l *holdfast.Lease) error {
				mu.Lock()
				defer mu.Unlock()
				left[time.Until(l.Deadline())] = true
				return nil
			})
		})(), 20*time.Second)
		if len(left) != 1 {
			e.Errorf("the leases started with different times left: %v", left)
		}
	})
}

func TestLimitGrowsWhileRepliesArePrompt(t *testing.T) {
	inBubble(t, func(e *env) {
		const latency = 50 * time.Millisecond
		c := e.paced(4)
		c.net.Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{After: latency} })
		e.allSucceed(burst(4+8+16+32+64, c.cycle(context.Background(), nil))(), 6*latency)
		c.net.Forget()
		wait := burst(20, c.cycle(context.Background(), nil))
		if n := len(c.calls(drivertest.Try)); n != 4 {
			e.Errorf("the next burst began with %d attempts, want 4", n)
		}
		wait()
	})
}

func TestBurstFailsAsSoonAsWithoutALimit(t *testing.T) {
	ctx := context.Background()
	calls := map[string]func(*client) func(string) error{
		"TryLock": func(c *client) func(string) error { return c.tryCycle(ctx) },
		"short Wait": func(c *client) func(string) error {
			return c.cycle(ctx, &holdfast.MutexOptions{Wait: time.Millisecond})
		},
		"long Wait":      func(c *client) func(string) error { return c.cycle(ctx, &holdfast.MutexOptions{Wait: 5 * time.Second}) },
		"short Patience": func(c *client) func(string) error { return c.cycle(ctx, &holdfast.MutexOptions{Patience: time.Second}) },
		"long Patience": func(c *client) func(string) error {
			return c.cycle(ctx, &holdfast.MutexOptions{Patience: 8 * time.Second})
		},
		"short TTL": func(c *client) func(string) error {
			return c.cycle(ctx, &holdfast.MutexOptions{TTL: 3 * time.Second, Wait: time.Millisecond})
		},
	}
	faults := map[string]drivertest.Fault{
		"silent":  {LoseRequest: true},
		"refused": {Before: time.Second / 2, LoseRequest: true, Err: driver.ErrUnavailable},
	}
	for callName, call := range calls {
		for faultName, fault := range faults {
			t.Run(callName+"/"+faultName, func(t *testing.T) {
				inBubble(t, func(e *env) {
					var took []time.Duration
					for _, c := range []*client{e.paced(100), e.paced(2)} {
						c.net.Plan(func(drivertest.Call) drivertest.Fault { return fault })
						var slowest time.Duration
						for _, o := range burst(20, call(c))() {
							e.wantErr(o.err, holdfast.ErrUnavailable)
							slowest = max(slowest, o.took)
						}
						took = append(took, slowest)
						c.net.Plan(nil)
					}
					if took[1] != took[0] {
						e.Errorf("the burst failed after %v, and after %v with a slot for each call", took[1], took[0])
					}
				})
			})
		}
	}
}

// A stall that ends within a call's timeout must not fail it, although the attempt ahead has failed.
func TestCallInLineKeepsItsOwnTimeout(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.paced(1)
		c.net.Next(drivertest.Try, drivertest.Fault{LoseRequest: true}, drivertest.Fault{After: time.Second})
		first := burst(1, c.tryCycle(context.Background()))
		time.Sleep(2 * time.Second)
		e.noErr(c.tryCycle(context.Background())("later"))
		e.wantErr(first()[0].err, holdfast.ErrUnavailable)
	})
}

func TestLimitedCallsPassABurst(t *testing.T) {
	inBubble(t, func(e *env) {
		ctx, c := context.Background(), e.paced(4)
		c.throttle(200 * time.Millisecond)
		wait := burst(100, c.cycle(ctx, nil))
		patient := make(chan *holdfast.Lease, 1)
		go func() { patient <- e.lock(c, "fair", &holdfast.MutexOptions{Fair: true}) }()
		synctest.Wait()
		brief := &holdfast.MutexOptions{Wait: time.Millisecond}
		for _, call := range []struct {
			lock func(context.Context) (*holdfast.Lease, error)
			want error
		}{
			{c.Mutex("try", nil).TryLock, nil},
			{c.Mutex("wait", brief).Lock, nil},
			{c.Mutex("fair", &holdfast.MutexOptions{Wait: brief.Wait, Fair: true}).Lock, holdfast.ErrHeld},
		} {
			start := time.Now()
			l, err := call.lock(ctx)
			if e.wantErr(err, call.want); time.Since(start) > 2*engine.DefaultTimeout {
				e.Errorf("a call returned %v after %v", err, time.Since(start))
			}
			if err == nil {
				e.unlock(l)
			}
		}
		e.unlock(<-patient)
		e.allSucceed(wait(), time.Minute)
	})
}

func TestLimitedCallsDoNotWaitForAWholeBurst(t *testing.T) {
	inBubble(t, func(e *env) {
		ctx, c := context.Background(), e.paced(4)
		c.throttle(200 * time.Millisecond)
		try := func(name string) error {
			l, err := c.Mutex(name, nil).TryLock(ctx)
			if err == nil {
				go l.Unlock()
			}
			return err
		}
		for limit, call := range map[time.Duration]func(string) error{
			engine.DefaultTimeout:                 try,
			5*time.Second + engine.DefaultTimeout: c.cycle(ctx, &holdfast.MutexOptions{Wait: 5 * time.Second}),
		} {
			outcomes := burst(100, call)()
			for _, o := range outcomes {
				if o.took > limit {
					e.Fatalf("a call returned %v after %v, want at most %v", o.err, o.took, limit)
				}
				if o.err != nil {
					e.wantErr(o.err, holdfast.ErrUnavailable)
				}
			}
			if n := len(slices.DeleteFunc(outcomes, func(o outcome) bool { return o.err != nil })); n < 10 {
				e.Errorf("only %d calls succeeded", n)
			}
			time.Sleep(time.Minute)
		}
	})
}

func TestCallsLeaveTheLineAtOnce(t *testing.T) {
	for _, want := range []error{context.Canceled, holdfast.ErrClosed} {
		inBubble(t, func(e *env) {
			c := e.paced(1)
			c.net.Next(drivertest.Try, drivertest.Fault{After: time.Second})
			first := burst(1, c.cycle(context.Background(), nil))
			ctx, cancel := context.WithCancel(context.Background())
			defer cancel()
			lock := c.cycle(ctx, nil)
			locks, tries := burst(5, func(name string) error { return lock("other " + name) }), burst(5, c.tryCycle(ctx))
			if want == context.Canceled {
				cancel()
			} else {
				e.noErr(c.Close(context.Background()))
			}
			for _, o := range append(locks(), tries()...) {
				if e.wantErr(o.err, want); o.took > 0 {
					e.Errorf("a call returned after %v", o.took)
				}
			}
			first()
			if n := len(c.calls(drivertest.Try)); n != 1 {
				e.Errorf("%d attempts were sent, want 1", n)
			}
			if want == context.Canceled {
				e.unlock(e.lock(c, "the slot is free", nil))
			}
		})
	}
}

func TestOnlyAttemptsTakeSlots(t *testing.T) {
	inBubble(t, func(e *env) {
		ctx, c, other := context.Background(), e.paced(1), e.open(nil)
		var held []*holdfast.Lease
		for i := range 5 {
			held = append(held, e.lock(other, fmt.Sprint("order:", i), nil))
		}
		waiters := burst(len(held), c.cycle(ctx, nil))
		start := time.Now()
		own := e.lock(c, "free", nil)
		c.net.Next(drivertest.Try, drivertest.Fault{After: time.Second})
		slow := burst(1, func(string) error { return c.cycle(ctx, nil)("slow") })
		synctest.Wait()
		e.noErr(own.Extend(ctx, time.Minute))
		if e.unlock(own); time.Since(start) > 0 {
			e.Errorf("a free lock, its renewal and its release took %v", time.Since(start))
		}
		for _, l := range held {
			e.unlock(l)
		}
		e.allSucceed(waiters(), time.Second)
		e.allSucceed(slow(), time.Second)
	})
}

// Other clients may be waiting behind the ticket.
func TestWokenWaiterPassesABurst(t *testing.T) {
	inBubble(t, func(e *env) {
		ctx, c := context.Background(), e.paced(4)
		held := e.lock(e.open(nil), "contended", nil)
		waiter := burst(1, func(string) error { return c.cycle(ctx, nil)("contended") })
		c.throttle(200 * time.Millisecond)
		wait := burst(100, c.cycle(ctx, nil))
		e.unlock(held)
		e.allSucceed(waiter(), engine.DefaultTimeout)
		e.allSucceed(wait(), time.Minute)
	})
}

func TestHungNameLeavesSlotsToOthers(t *testing.T) {
	inBubble(t, func(e *env) {
		ctx, c := context.Background(), e.paced(4)
		c.net.Plan(func(call drivertest.Call) drivertest.Fault {
			return drivertest.Fault{LoseRequest: call.Method == drivertest.Try && call.Name == "hung"}
		})
		hung := burst(8, func(string) error { return c.tryCycle(ctx)("hung") })
		e.allSucceed(burst(1, c.tryCycle(ctx))(), 0)
		hung()
	})
}

func TestOneFailedAttemptFailsNoOthers(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.paced(4)
		var failedOnce atomic.Bool
		c.net.Plan(func(call drivertest.Call) drivertest.Fault {
			if call.Method == drivertest.Try && failedOnce.CompareAndSwap(false, true) {
				return drivertest.Fault{Before: time.Millisecond, LoseRequest: true, Err: driver.ErrUnavailable}
			}
			return drivertest.Fault{After: 5 * time.Millisecond}
		})
		outcomes := burst(50, c.tryCycle(context.Background()))()
		if failed := slices.DeleteFunc(outcomes, func(o outcome) bool { return o.err == nil }); len(failed) != 1 {
			e.Errorf("%d calls failed, want 1: %.300v", len(failed), fmt.Sprint(failed))
		}
	})
}

// An earlier outage may have used up most of a call's Patience.
func TestPatienceOmitsAnAttemptsWaitBehindOthersInTheServer(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.paced(8)
		c.throttle(200 * time.Millisecond)
		first := burst(40, c.cycle(context.Background(), nil))
		e.noErr(c.cycle(context.Background(), &holdfast.MutexOptions{Patience: 500 * time.Millisecond})("impatient"))
		e.allSucceed(first(), time.Minute)
	})
}
