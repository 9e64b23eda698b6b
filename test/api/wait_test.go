package api

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// Lock waits for another holder until Wait elapses or its context ends. The error
// distinguishes a timeout from a cancellation.
func TestWait(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		l := e.lock(a, "k", &holdfast.MutexOptions{TTL: time.Hour})
		m := b.Mutex("k", &holdfast.MutexOptions{Wait: 5 * time.Second})
		start := time.Now()
		_, err := m.Lock(e.Context())
		if took := time.Since(start); took != 5*time.Second {
			t.Errorf("Lock took %v, want 5s", took)
		}
		e.wantErr(err, holdfast.ErrHeld, context.DeadlineExceeded)
		var held *holdfast.HeldError
		if !errors.As(err, &held) || held.Waited != 5*time.Second || held.Owner != a.ID()[:8] ||
			!held.Until.Equal(start.Add(time.Hour)) || held.Kind != "mutex" || held.Name != "k" {
			t.Errorf("unexpected HeldError %+v", held)
		}
		ctx, cancel := context.WithTimeout(e.Context(), time.Second)
		defer cancel()
		start = time.Now()
		_, err = m.Lock(ctx)
		e.wantErr(err, holdfast.ErrHeld, context.DeadlineExceeded)
		if took := time.Since(start); took != time.Second {
			t.Errorf("Lock took %v, want the context's 1s", took)
		}
		ctx, stop := context.WithCancel(e.Context())
		time.AfterFunc(time.Second, stop)
		_, err = m.Lock(ctx)
		e.wantErr(err, holdfast.ErrHeld, context.Canceled)
		if errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("error %v matches DeadlineExceeded, but the call was canceled", err)
		}
		e.unlock(l)
		l = e.lock(b, "k", &holdfast.MutexOptions{Wait: time.Second})
		time.Sleep(time.Hour) // Wait does not limit the lease
		e.unlock(l)
	})
}

// If Wait elapses after the holder has released but before the next attempt gets a
// reply, Lock returns a HeldError for the last known holder.
func TestWaitEndsBetweenHolders(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		for _, holder := range []*client{a, b} {
			l := e.lock(holder, "k", nil)
			time.AfterFunc(time.Second, func() {
				a.net.Next(drivertest.Try, drivertest.Fault{Before: 2 * time.Second})
				e.unlock(l)
			})
			_, err := a.Mutex("k", &holdfast.MutexOptions{Wait: 2 * time.Second}).Lock(e.Context())
			e.wantErr(err, holdfast.ErrHeld, context.DeadlineExceeded)
			var held *holdfast.HeldError
			if !errors.As(err, &held) || held.Owner != holder.ID()[:8] || held.Kind != "mutex" {
				t.Errorf("HeldError = %+v, want owner %s", held, holder.ID()[:8])
			}
			time.Sleep(time.Minute) // let the reaper release the late grant
		}
	})
}

// Until the store has replied once, Lock does not retry. An unresponsive store costs
// one request timeout.
func TestFirstContact(t *testing.T) {
	for name, c := range map[string]struct {
		netErr error
		took   time.Duration
	}{
		"refused":      {driver.ErrUnavailable, 0},
		"broken":       {driver.ErrUnknown, 0},
		"unresponsive": {nil, 3 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a := e.open(nil)
				a.net.Partition(c.netErr)
				start := time.Now()
				_, err := a.Mutex("k", &holdfast.MutexOptions{Patience: -1}).Lock(e.Context())
				e.wantErr(err, holdfast.ErrUnavailable)
				if took := time.Since(start); took != c.took {
					t.Errorf("Lock took %v, want %v", took, c.took)
				}
				if errors.Is(err, holdfast.ErrUnknown) || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, holdfast.ErrHeld) {
					t.Errorf("error %v must not match ErrUnknown, ErrHeld or context.DeadlineExceeded", err)
				}
				a.net.Heal()
				e.unlock(e.lock(a, "k", nil))
			})
		})
	}
}

// Any reply counts as first contact, including an inspection or a busy reply.
func TestContact(t *testing.T) {
	for name, contact := range map[string]func(e *env, c *client){
		"grant":   func(e *env, c *client) { e.warmUp(c) },
		"inspect": func(e *env, c *client) { c.Holder(e.Context(), "free") },
		"busy": func(e *env, c *client) {
			c.Mutex("taken", nil).TryLock(e.Context())
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a, b := e.open(nil), e.open(nil)
				l := e.lock(b, "taken", nil)
				contact(e, a)
				a.net.Partition(driver.ErrUnavailable)
				start := time.Now()
				_, err := a.Mutex("k", &holdfast.MutexOptions{TTL: ttl}).Lock(e.Context())
				e.wantErr(err, holdfast.ErrUnavailable)
				if took := time.Since(start); took != ttl {
					t.Errorf("Lock took %v, want one TTL: %v", took, ttl)
				}
				a.net.Heal()
				e.unlock(l)
			})
		})
	}
}

// Lock retries an unreachable store for exactly Patience, measured from the first
// failed request or from the start of the call.
func TestPatience(t *testing.T) {
	for name, c := range map[string]struct {
		opts holdfast.MutexOptions
		took time.Duration
	}{
		"default":            {holdfast.MutexOptions{}, 30 * time.Second},
		"one TTL":            {holdfast.MutexOptions{TTL: time.Minute}, time.Minute},
		"AtLeast":            {holdfast.MutexOptions{TTL: time.Second, AtLeast: time.Minute}, time.Minute},
		"explicit":           {holdfast.MutexOptions{Patience: 7 * time.Second}, 7 * time.Second},
		"less than a second": {holdfast.MutexOptions{Patience: 10 * time.Millisecond}, 10 * time.Millisecond},
	} {
		for i, netErr := range []error{nil, nil, driver.ErrUnavailable, driver.ErrUnknown} {
			t.Run(name, func(t *testing.T) {
				inBubble(t, func(e *env) {
					a := e.open(nil)
					e.warmUp(a)
					a.net.Partition(netErr)
					ctx := e.Context()
					if i == 0 {
						ctx = context.Background() // makes Lock send the request inline
					}
					start := time.Now()
					_, err := a.Mutex("k", &c.opts).Lock(ctx)
					e.wantErr(err, holdfast.ErrUnavailable)
					if took := time.Since(start); took != c.took {
						t.Errorf("Lock took %v, want %v", took, c.took)
					}
					if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, holdfast.ErrHeld) {
						t.Errorf("error %v must not match ErrHeld or context.DeadlineExceeded", err)
					}
					a.net.Heal()
				})
			})
		}
	}
}

// If the store becomes unreachable during a wait, Lock returns ErrUnavailable, not
// ErrHeld.
func TestPatienceBehindHolder(t *testing.T) {
	for _, netErr := range []error{nil, driver.ErrUnavailable} {
		inBubble(t, func(e *env) {
			a, b := e.open(nil), e.open(nil)
			e.warmUp(a)
			e.lock(b, "k", &holdfast.MutexOptions{TTL: 10 * time.Second, NoRenew: true})
			start := time.Now()
			time.AfterFunc(5*time.Second, func() { a.net.Partition(netErr) })
			_, err := a.Mutex("k", &holdfast.MutexOptions{Patience: 2 * time.Second}).Lock(e.Context())
			e.wantErr(err, holdfast.ErrUnavailable)
			if errors.Is(err, holdfast.ErrHeld) {
				t.Errorf("error %v must not match ErrHeld", err)
			}
			// Patience starts when the other hold expires, because no reply is due
			// before then.
			if took := time.Since(start); took != 12*time.Second {
				t.Errorf("Lock took %v, want 12s", took)
			}
			a.net.Heal()
		})
	}
}

// With Patience -1, Lock retries until its context ends and then includes the
// store's last error.
func TestUnlimitedPatience(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		e.warmUp(a)
		a.net.Partition(driver.ErrUnavailable)
		ctx, cancel := context.WithTimeout(e.Context(), time.Hour)
		defer cancel()
		start := time.Now()
		_, err := a.Mutex("k", &holdfast.MutexOptions{Patience: -1}).Lock(ctx)
		e.wantErr(err, context.DeadlineExceeded, holdfast.ErrUnavailable)
		if took := time.Since(start); took != time.Hour {
			t.Errorf("Lock took %v, want 1h", took)
		}
		tries := a.calls(drivertest.Try)
		if n := len(tries); n < 60*60/2 || n > 3*60*60 {
			t.Errorf("%d attempts in an hour, want about one a second", n)
		}
		pauses := map[time.Duration]bool{}
		for i := range tries[1:] {
			pauses[tries[i+1].At.Sub(tries[i].At)] = true
		}
		if len(pauses) < len(tries)/2 {
			t.Errorf("only %d distinct delays between %d attempts, want more jitter", len(pauses), len(tries))
		}
		time.AfterFunc(10*time.Minute, a.net.Heal)
		start = time.Now()
		l, err := a.Mutex("k", &holdfast.MutexOptions{Patience: -1}).Lock(e.Context())
		if err != nil {
			t.Fatal(err)
		}
		if took := time.Since(start) - 10*time.Minute; took < 0 || took > 2*time.Second {
			t.Errorf("acquired %v after the store recovered, want at most 2s", took)
		}
		e.unlock(l)
	})
}

// Waiting for a holder in the same client does not count against Patience, even if
// that holder used TryLock.
func TestPatienceBehindLocalHolder(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		e.warmUp(a)
		a.net.Partition(driver.ErrUnavailable)
		opts := &holdfast.MutexOptions{Patience: 5 * time.Second}
		entered := make(chan error)
		go func() {
			l, err := a.Mutex("k", opts).Lock(e.Context())
			if err == nil {
				err = l.Unlock()
			}
			entered <- err
		}()
		synctest.Wait()
		a.net.Heal()
		l, err := a.Mutex("k", nil).TryLock(e.Context()) // before the next attempt of Lock
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		e.unlock(l)
		if err := <-entered; err != nil {
			t.Error(err)
		}
	})
}

// A permanent store error ends the wait immediately. A temporary one is retried.
func TestStoreRefuses(t *testing.T) {
	for name, c := range map[string]struct {
		err   error
		final bool
	}{
		"kind":      {driver.ErrKind, true},
		"corrupt":   {driver.ErrCorrupt, true},
		"refused":   {driver.ErrRefused, true},
		"temporary": {errors.Join(driver.ErrRefused, driver.ErrTemporary), false},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a := e.open(nil)
				e.warmUp(a)
				a.net.Next(drivertest.Try, drivertest.Fault{LoseRequest: true, Err: c.err})
				start := time.Now()
				l, err := a.Mutex("k", nil).Lock(e.Context())
				if c.final {
					e.wantErr(err, c.err)
					if took := time.Since(start); took > 0 {
						t.Errorf("Lock took %v, want an immediate return", took)
					}
					return
				}
				if err != nil {
					t.Fatal(err)
				}
				e.unlock(l)
				a.net.Partition(c.err)
				_, err = a.Mutex("k", &holdfast.MutexOptions{Patience: time.Second}).Lock(e.Context())
				e.wantErr(err, holdfast.ErrRefused) // not ErrUnavailable, because the store replies
				if took := time.Since(start); took < time.Second {
					t.Errorf("Lock failed after %v, want at least 1s", took)
				}
				a.net.Heal()
			})
		})
	}
}

// countingContext counts calls to Done.
type countingContext struct {
	context.Context
	times int
}

func (c *countingContext) Done() <-chan struct{} {
	c.times++
	return c.Context.Done()
}

// A very short Patience does not cause busy polling while the store is healthy.
func TestShortPatienceDoesNotSpin(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		l := e.lock(a, "k", nil)
		ctx, cancel := context.WithTimeout(e.Context(), 10*time.Second)
		defer cancel()
		counted := &countingContext{Context: ctx}
		_, err := b.Mutex("k", &holdfast.MutexOptions{Patience: 10 * time.Microsecond}).Lock(counted)
		e.wantErr(err, holdfast.ErrHeld, context.DeadlineExceeded)
		if counted.times > 1000 {
			t.Errorf("Lock called Done %d times in 10 s, want at most 1000", counted.times)
		}
		e.unlock(l)
	})
}

func TestShortPatienceAcquiresAFreeLock(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		a.net.Next(drivertest.Try, drivertest.Fault{After: time.Millisecond})
		e.unlock(e.lock(a, "k", &holdfast.MutexOptions{Patience: 1}))
	})
}

// A store error seen by earlier waiters is not reported to later ones.
func TestOldErrorIsForgotten(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		l := e.lock(a, "k", nil)
		next := make(chan *holdfast.Lease)
		go func() { next <- e.lock(b, "k", nil) }()
		synctest.Wait()
		e.unlock(l) // a keeps its queue because the lock is contended
		e.unlock(<-next)
		lock := func() error {
			ctx, cancel := context.WithTimeout(e.Context(), time.Second)
			defer cancel()
			_, err := a.Mutex("k", nil).Lock(ctx)
			return err
		}
		a.net.Partition(driver.ErrUnavailable)
		e.wantErr(lock(), holdfast.ErrUnavailable, context.DeadlineExceeded)
		synctest.Wait() // wait until the retries stop
		a.net.Partition(nil)
		if err := lock(); errors.Is(err, holdfast.ErrUnavailable) {
			t.Errorf("Lock = %v, which includes an earlier call's store error", err)
		}
		a.net.Heal()
	})
}

// If a grant is lost before Lock returns it, Lock tries again.
func TestLostBeforeUse(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open(nil)
		lost := 0
		ctx := doneHookContext{e.Context(), func() {
			synctest.Wait() // let any pending grant arrive
			if tries := c.calls(drivertest.Try); len(tries) == 1 && lost == 0 {
				lost++
				e.dropHold(c, "k")
				c.net.Tell(driver.Event{Kind: driver.Lost, Name: "k", Owner: tries[0].Owner, Err: driver.ErrGone})
			}
		}}
		l, err := c.Mutex("k", nil).Lock(ctx)
		if err != nil {
			t.Fatal(err)
		}
		if tries := len(c.calls(drivertest.Try)); lost != 1 || tries != 2 {
			t.Errorf("got %d losses in %d attempts, want 1 in 2", lost, tries)
		}
		e.unlock(l)
	})
}

// doneHookContext is a context that calls hook before each Done.
type doneHookContext struct {
	context.Context
	hook func()
}

func (c doneHookContext) Done() <-chan struct{} {
	c.hook()
	return c.Context.Done()
}
