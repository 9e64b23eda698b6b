package api

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// timeOut waits for name until wait or, unless it is 0, the deadline has passed.
func (e *env) timeOut(c *client, name string, wait, deadline time.Duration) (held *holdfast.HeldError, took time.Duration) {
	e.Helper()
	ctx, start := context.Background(), time.Now()
	if deadline > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, deadline)
		defer cancel()
	}
	_, err := c.Mutex(name, &holdfast.MutexOptions{Wait: wait}).Lock(ctx)
	held, ok := errors.AsType[*holdfast.HeldError](err)
	if !ok || !errors.Is(err, context.DeadlineExceeded) {
		e.Errorf("got %v, want a wait that timed out", err)
		held = new(holdfast.HeldError)
	}
	return held, time.Since(start)
}

func (c *client) delayLookups(d time.Duration) {
	c.net.Plan(func(call drivertest.Call) (f drivertest.Fault) {
		if call.Method == drivertest.Inspect {
			f.After = d
		}
		return f
	})
}

func TestNamingTheHolderHardlyDelaysTheError(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		wait, deadline, lookup, took time.Duration
		named                        bool
	}{
		"Wait":                    {3000 * ms, 0, 400 * ms, 3000 * ms, true},
		"deadline":                {0, 3000 * ms, 400 * ms, 3000 * ms, true},
		"deadline before Wait":    {9000 * ms, 3000 * ms, 400 * ms, 3000 * ms, true},
		"slow store":              {0, 3000 * ms, 1400 * ms, 3000 * ms, true},
		"short Wait":              {10 * ms, 0, 30 * ms, 35 * ms, true},
		"short deadline":          {0, 10 * ms, 30 * ms, 10 * ms, false},
		"deadline soon after":     {10 * ms, 20 * ms, 30 * ms, 10 * ms, false},
		"dead store":              {3000 * ms, 0, time.Hour, 3000 * ms, false},
		"dead store and deadline": {0, 3000 * ms, time.Hour, 3000 * ms, false},
		"dead store, short Wait":  {10 * ms, 0, time.Hour, 105 * ms, false},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				waiter := e.open(nil)
				defer e.unlock(e.lock(e.open(nil), "k", nil))
				waiter.delayLookups(c.lookup)
				held, took := e.timeOut(waiter, "k", c.wait, c.deadline)
				if took != c.took || (held.PID != 0) != c.named {
					e.Errorf("got %q after %v, want it after %v, named: %t", held, took, c.took, c.named)
				}
			})
		})
	}
}

func TestErrorQuotesTheHoldersText(t *testing.T) {
	inBubble(t, func(e *env) {
		holder, since := e.open(&holdfast.Options{Label: "100%d\n\x1b[2J"}), time.Now()
		defer e.unlock(e.lock(holder, "k", nil))
		_, err := e.open(nil).Multi([]string{"a", "k"}, &holdfast.MultiOptions{Wait: time.Second}).Lock(e.Context())
		held, _ := errors.AsType[*holdfast.HeldError](err)
		host, _ := os.Hostname()
		want := fmt.Sprintf(`held by %s, pid %d on %q (%q "100%%d\n\x1b[2J") for up to`, holder.ID()[:8], os.Getpid(), host, held.Program)
		if !strings.Contains(err.Error(), want) || !held.Since.Equal(since) {
			e.Errorf("got %q since %v, want %q since %v", err, held.Since, want, since)
		}
	})
}

func TestErrorNamesTheHolderThatCameLast(t *testing.T) {
	inBubble(t, func(e *env) {
		first, second, waiter := e.open(&holdfast.Options{Label: "first"}), e.open(&holdfast.Options{Label: "second"}), e.open(nil)
		l := e.lock(first, "k", nil)
		e.timeOut(waiter, "k", time.Second, 0)
		e.unlock(l)
		defer e.unlock(e.lock(second, "k", nil))
		if held, _ := e.timeOut(waiter, "k", 10*time.Millisecond, 0); held.Label != "second" {
			e.Errorf("got %q, want the second holder", held)
		}
	})
}

func TestWaitersThatTimeOutTogetherShareLookups(t *testing.T) {
	for locks, most := range map[int]int{1: 1, 1000: 32} {
		inBubble(t, func(e *env) {
			holder, waiter := e.open(nil), e.open(nil)
			for i := range locks {
				defer e.unlock(e.lock(holder, fmt.Sprint(i), nil))
			}
			var wg sync.WaitGroup
			for i := range 1000 {
				wg.Go(func() {
					if held, _ := e.timeOut(waiter, fmt.Sprint(i%locks), time.Second, 0); held.PID == 0 {
						e.Errorf("%q names no holder", held)
					}
				})
			}
			wg.Wait()
			if n := len(waiter.calls(drivertest.Inspect)); n > most {
				e.Errorf("the waiters of %d locks sent %d lookups, want at most %d", locks, n, most)
			}
		})
	}
}

func TestOnlyAWaitNearItsLimitLooksUpTheHolder(t *testing.T) {
	inBubble(t, func(e *env) {
		holder, waiter, limited := e.open(nil), e.open(nil), &holdfast.MutexOptions{Wait: 3 * time.Second}
		e.unlock(e.lock(waiter, "k", limited))
		l := e.lock(holder, "k", nil)
		_, err := waiter.Mutex("k", limited).TryLock(e.Context())
		e.wantErr(err, holdfast.ErrHeld)
		ctx, cancel := context.WithCancel(e.Context())
		time.AfterFunc(time.Second, cancel)
		_, err = waiter.Mutex("k", limited).Lock(ctx)
		e.wantErr(err, context.Canceled)
		time.AfterFunc(time.Second, func() { e.unlock(l) })
		e.unlock(e.lock(waiter, "k", limited))
		time.Sleep(time.Minute)
		if n := len(waiter.calls(drivertest.Inspect)); n > 0 {
			e.Errorf("the client sent %d lookups", n)
		}
	})
}
