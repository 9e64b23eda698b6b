package api

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// A thousand local waiters put the same load on the store as one. Each returns as
// soon as its context ends.
func TestThousandWaitersCostOne(t *testing.T) {
	inBubble(t, func(e *env) {
		holder, a := e.open(nil), e.open(nil)
		l := e.lock(holder, "k", &holdfast.MutexOptions{TTL: time.Hour})
		ctx, cancel := context.WithCancel(e.Context())
		results := make(chan error, 1000)
		for range 1000 {
			go func() {
				_, err := a.Mutex("k", nil).Lock(ctx)
				results <- err
			}()
		}
		synctest.Wait()
		time.Sleep(30 * time.Minute)
		if n := len(a.calls(drivertest.Try)); n > 2 {
			e.Errorf("1,000 waiters sent %d attempts in half an hour, want one or two", n)
		}
		h, err := a.Holder(e.Context(), "k")
		if err != nil || h.Waiters != 1 {
			e.Errorf("the store sees %d waiting clients (%v), want 1", h.Waiters, err)
		}
		cancel()
		for range 1000 {
			e.wantErr(<-results, context.Canceled, holdfast.ErrHeld)
		}
		e.unlock(l)
	})
}

// Goroutines of one client acquire in FIFO order, and canceling some waiters does
// not drop the others.
func TestLocalOrder(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.lock(a, "k", nil)
		var order []int
		done := make(chan bool)
		for i := range 20 {
			ctx, cancel := context.WithCancel(e.Context())
			defer cancel()
			go func() {
				defer func() { done <- true }()
				l, err := a.Mutex("k", nil).Lock(ctx)
				if i%3 == 0 {
					e.wantErr(err, context.Canceled)
					return
				}
				if err != nil {
					e.Error(err)
					return
				}
				order = append(order, i)
				time.Sleep(time.Second)
				e.unlock(l)
			}()
			synctest.Wait() // queue each waiter before starting the next
			if i%3 == 0 {
				defer cancel()
				time.AfterFunc(time.Second, cancel)
			}
		}
		time.Sleep(2 * time.Second)
		e.unlock(l)
		for range 20 {
			<-done
		}
		if !slices.IsSorted(order) || len(order) != 13 {
			t.Errorf("acquire order = %v, want the 13 remaining waiters in FIFO order", order)
		}
		// Waiting for a local holder needs no requests.
		for _, c := range a.net.Calls() {
			if c.Method == drivertest.Wait {
				t.Error("waited in the store for a name that this client holds")
			}
		}
	})
}

// If a grant's requester has canceled, the next waiter receives the grant without
// another request, but only if it has equivalent options.
func TestGrantPassesToNextWaiter(t *testing.T) {
	for _, test := range []struct {
		name     string
		second   *holdfast.MutexOptions
		attempts int
	}{
		{"equal request", &holdfast.MutexOptions{TTL: 30 * time.Second}, 1},
		{"other TTL", &holdfast.MutexOptions{TTL: 10 * time.Second}, 2},
		{"no renewal", &holdfast.MutexOptions{NoRenew: true}, 2},
		{"AtLeast", &holdfast.MutexOptions{AtLeast: time.Second}, 2},
	} {
		t.Run(test.name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a := e.open(nil)
				a.net.Next(drivertest.Try, drivertest.Fault{Before: time.Second})
				ctx, cancel := context.WithTimeout(e.Context(), 500*time.Millisecond)
				defer cancel()
				go a.Mutex("k", nil).Lock(ctx)
				synctest.Wait()
				l := e.lock(a, "k", test.second)
				time.Sleep(5 * time.Second)
				got := map[string]bool{}
				for _, c := range a.calls(drivertest.Try) {
					got[c.Owner] = true
				}
				if len(got) != test.attempts {
					t.Errorf("%d acquisitions, want %d", len(got), test.attempts)
				}
				e.unlock(l)
			})
		})
	}
}

// TryLock bypasses the local queue and sends one request.
func TestTryLockSkipsTheQueue(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		l := e.lock(b, "k", nil)
		waiting := make(chan *holdfast.Lease)
		go func() { waiting <- e.lock(a, "k", nil) }()
		synctest.Wait()
		a.net.Forget()
		_, err := a.Mutex("k", nil).TryLock(e.Context())
		var held *holdfast.HeldError
		if !errors.As(err, &held) || held.Owner != b.ID()[:8] {
			t.Errorf("TryLock: %v, want held by %s", err, b.ID()[:8])
		}
		if n := len(a.calls(drivertest.Try)); n != 1 {
			t.Errorf("TryLock sent %d attempts, want 1", n)
		}
		e.unlock(l)
		e.unlock(<-waiting)
	})
}

func TestMaxWaiters(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.lock(a, "k", nil)
		m := a.Mutex("k", &holdfast.MutexOptions{MaxWaiters: 2})
		results := make(chan error, 2)
		for range 2 {
			go func() {
				l, err := m.Lock(e.Context())
				if err == nil {
					err = l.Unlock()
				}
				results <- err
			}()
		}
		synctest.Wait()
		_, err := m.Lock(e.Context())
		e.wantErr(err, holdfast.ErrTooManyWaiters, holdfast.ErrHeld)
		e.unlock(l)
		for range 2 {
			if err := <-results; err != nil {
				t.Error(err)
			}
		}
	})
}

// A client that would win every race for a lock yields to other clients' waiters.
func TestYield(t *testing.T) {
	inBubble(t, func(e *env) {
		fast, other := e.open(nil), e.open(nil)
		other.net.Plan(func(c drivertest.Call) drivertest.Fault {
			if c.Method == drivertest.Try { // the added latency loses every race
				return drivertest.Fault{Before: 5 * time.Millisecond}
			}
			return drivertest.Fault{}
		})
		ctx, cancel := context.WithTimeout(e.Context(), 10*time.Second)
		defer cancel()
		entered := map[*client]int{}
		finished := make(chan bool)
		work := func(c *client) {
			defer func() { finished <- true }()
			for {
				l, err := c.Mutex("k", nil).Lock(ctx)
				if err != nil {
					return
				}
				entered[c]++
				time.Sleep(10 * time.Millisecond)
				e.unlock(l)
			}
		}
		for range 8 { // the local queue is never empty
			go work(fast)
		}
		go work(other)
		for range 9 {
			<-finished
		}
		if entered[other] < 20 {
			t.Errorf("slow client acquired %d times in 10 s and fast client %d, want at least 20 for the slow one", entered[other], entered[fast])
		}
		if len(fast.events.of(holdfast.StoodBack)) == 0 {
			t.Error("got no StoodBack event")
		}
	})
}

// A client that loses every race against two faster clients still gets a fair share
// of the lock.
func TestFairShare(t *testing.T) {
	const span = 40 * time.Second // long enough to average out scheduling
	inBubble(t, func(e *env) {
		clients := []*client{e.open(nil), e.open(nil), e.open(nil)}
		slow := clients[2]
		slow.net.Plan(func(c drivertest.Call) drivertest.Fault {
			if c.Method == drivertest.Try {
				return drivertest.Fault{Before: time.Millisecond}
			}
			return drivertest.Fault{}
		})
		ctx, cancel := context.WithTimeout(e.Context(), span)
		defer cancel()
		heldFor := map[*client]time.Duration{}
		var wg sync.WaitGroup
		for i := range 12 {
			c := clients[i%3]
			wg.Go(func() {
				for {
					l, err := c.Mutex("k", nil).Lock(ctx)
					if err != nil {
						return
					}
					time.Sleep(3 * time.Millisecond)
					heldFor[c] += 3 * time.Millisecond
					e.unlock(l)
				}
			})
		}
		wg.Wait()
		if heldFor[slow] < span/5 {
			t.Errorf("in %v the slow client held the lock for %v, the others for %v and %v", span, heldFor[slow], heldFor[clients[0]], heldFor[clients[1]])
		}
	})
}

// Detached holds end without their client, so it cannot know its share. It still lets slower
// clients in, whoever releases the handle.
func TestDetachingClientsLetOthersIn(t *testing.T) {
	for _, ownRelease := range []bool{true, false} {
		inBubble(t, func(e *env) {
			ctx, cancel := context.WithCancel(e.Context())
			var wg sync.WaitGroup
			defer wg.Wait()
			defer cancel()
			for range 2 {
				c, releaser := e.open(nil), e.open(nil)
				if ownRelease {
					releaser = c
				}
				wg.Go(func() {
					for {
						l, err := c.Mutex("k", nil).Lock(ctx)
						if err != nil {
							return
						}
						h := e.detach(l)
						time.Sleep(300 * time.Millisecond)
						e.noErr(releaser.Release(e.Context(), h))
					}
				})
			}
			synctest.Wait()
			slow := e.open(nil)
			slow.net.Plan(func(c drivertest.Call) drivertest.Fault {
				if c.Method == drivertest.Try {
					return drivertest.Fault{Before: time.Millisecond}
				}
				return drivertest.Fault{}
			})
			e.unlock(e.lock(slow, "k", &holdfast.MutexOptions{Wait: 10 * time.Second}))
		})
	}
}

// Yielding is limited in time, so a foreign client that never yields cannot starve a
// client that once had many competitors.
func TestYieldIsBounded(t *testing.T) {
	inBubble(t, func(e *env) {
		a, foreign := e.open(nil), e.srv.Store()
		l := e.lock(a, "k", nil)
		var wg sync.WaitGroup
		for range 100 {
			c := e.open(nil)
			wg.Go(func() { e.unlock(e.lock(c, "k", nil)) })
		}
		synctest.Wait()
		time.Sleep(time.Second)
		e.unlock(l)
		wg.Wait()

		ctx, cancel := context.WithCancel(e.Context())
		wg.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				r := driver.Request{Name: "k", Kind: driver.Mutex, Owner: fmt.Sprint("foreign:", i), TTL: time.Minute, NotAfter: time.Now().Add(time.Minute)}
				if g, err := foreign.Try(e.Context(), r); err == nil {
					time.Sleep(5 * time.Millisecond)
					_, _ = foreign.Release(e.Context(), g.Hold)
				}
				time.Sleep(time.Millisecond)
			}
		})
		start := time.Now()
		l = e.lock(a, "k", nil)
		if took := time.Since(start); took > 3*time.Second {
			t.Errorf("Lock took %v behind a client with 5 ms holds, want at most 3s", took)
		}
		e.unlock(l)
		cancel()
		wg.Wait()
	})
}

// A client does not yield an uncontended lock.
func TestNoYieldWithoutContention(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		start := time.Now()
		for range 100 {
			l := e.lock(a, "k", nil)
			time.Sleep(10 * time.Millisecond)
			e.unlock(l)
		}
		if took := time.Since(start); took != time.Second {
			t.Errorf("100 rounds of 10 ms took %v", took)
		}
		if n := queuesOf(a.Client); n != 0 {
			t.Errorf("%d local queues are left", n)
		}
	})
}
