package api

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// lossyStore tells its waiters to stay out for an hour while lost is set.
type lossyStore struct {
	driver.Store
	recheck time.Duration
	lost    atomic.Bool
	once    bool // only one request notices the loss
}

func (s *lossyStore) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	if r.After != nil && s.lost.CompareAndSwap(true, !s.once) {
		return driver.Grant{}, &driver.Busy{Erased: true, Resting: r.After.Resting, Left: time.Hour, Recheck: s.recheck}
	}
	return s.Store.Try(ctx, r)
}

// stayOut returns a client that has just begun to stay out of "k", and a function that waits for
// its n calls.
func (e *env) stayOut(s *lossyStore, n int) (*client, func()) {
	l := e.lock(e.open(nil), "k", nil)
	c := e.openOn(s, nil)
	var calls sync.WaitGroup
	for range n {
		calls.Go(func() {
			l, err := c.Mutex("k", &holdfast.MutexOptions{Fair: true}).Lock(context.Background())
			e.noErr(errors.Join(err, l.Unlock()))
		})
	}
	time.Sleep(time.Second)
	s.lost.Store(true)
	e.unlock(l)
	return c, calls.Wait
}

func TestStayingOutSaysWhyAndUntilWhen(t *testing.T) {
	// The last interval does not divide the hour, so the final pause must be shorter.
	for _, recheck := range []time.Duration{0, time.Minute, 7 * time.Minute} {
		inBubble(t, func(e *env) {
			c, wait := e.stayOut(&lossyStore{Store: e.srv.Store(), recheck: recheck}, 1)
			until := time.Now().Add(time.Hour)
			time.Sleep(10 * time.Minute)
			m := c.Mutex("k", &holdfast.MutexOptions{Wait: time.Second})
			_, tried := m.TryLock(e.Context())
			_, waited := m.Lock(e.Context())
			wait()
			events := c.events.of(holdfast.StayingOut)
			if len(events) != 1 || !events[0].Until.Equal(until) || !time.Now().Equal(until) {
				e.Fatalf("entered %v after the end, with the events %v", time.Since(until), events)
			}
			for _, err := range []error{tried, waited, events[0].Err} {
				held, ok := errors.AsType[*holdfast.HeldError](err)
				if !ok || !held.Erased || !held.Until.Equal(until) || !strings.Contains(err.Error(), "stays out until "+until.Format(time.RFC3339)) {
					e.Errorf("got %v", err)
				}
			}
		})
	}
}

func TestOneRecheckAdmitsAllCalls(t *testing.T) {
	inBubble(t, func(e *env) {
		s := &lossyStore{Store: e.srv.Store(), recheck: time.Second}
		c, wait := e.stayOut(s, 20)
		time.Sleep(10 * time.Second)
		c.net.Forget()
		time.Sleep(10 * time.Second)
		if n := len(c.net.Calls(drivertest.Try, drivertest.Release)); n > 11 {
			e.Errorf("%d requests in ten intervals", n)
		}
		c.net.Next(drivertest.Try, drivertest.Fault{LoseReply: true, Err: driver.ErrUnknown})
		s.lost.Store(false)
		start := time.Now()
		wait()
		if took := time.Since(start); took > 4*time.Second {
			e.Errorf("the calls needed another %v", took)
		}
	})
}

func TestStoreWithoutRechecksKeepsCallsOut(t *testing.T) {
	inBubble(t, func(e *env) {
		s := &lossyStore{Store: e.srv.Store()}
		_, wait := e.stayOut(s, 1)
		start := time.Now()
		time.Sleep(time.Second)
		s.lost.Store(false)
		e.unlock(e.lock(e.open(nil), "k", nil))
		wait()
		if took := time.Since(start); took != time.Hour {
			e.Errorf("the call stayed out for %v", took)
		}
	})
}

func TestMinimumHoldExemptsOnlyAWaiterThatSawItsEnd(t *testing.T) {
	for late, want := range map[time.Duration]int{0: 0, time.Minute: 1} {
		inBubble(t, func(e *env) {
			e.unlock(e.lock(e.open(nil), "k", &holdfast.MutexOptions{AtLeast: time.Second}))
			s := &lossyStore{Store: e.srv.Store(), once: true}
			s.lost.Store(true)
			c := e.openOn(s, nil)
			c.net.Next(drivertest.Wait, drivertest.Fault{After: late})
			e.unlock(e.lock(c, "k", &holdfast.MutexOptions{Fair: true})) // Without a ticket, a rival could come first.
			if n := len(c.events.of(holdfast.StayingOut)); n != want {
				e.Errorf("a waiter that was %v late stayed out %d times", late, n)
			}
		})
	}
}

func TestSecondWaiterStaysOutOnceAMinimumHoldHasEnded(t *testing.T) {
	inBubble(t, func(e *env) {
		e.unlock(e.lock(e.open(nil), "k", &holdfast.MutexOptions{AtLeast: time.Second}))
		first, fair := e.open(nil), &holdfast.MutexOptions{Fair: true}
		go func() { e.unlock(e.lock(first, "k", fair)) }()
		time.Sleep(time.Millisecond)
		s := &lossyStore{Store: e.srv.Store(), once: true}
		s.lost.Store(true)
		second := e.openOn(s, nil)
		e.unlock(e.lock(second, "k", fair))
		if len(second.events.of(holdfast.StayingOut)) == 0 {
			e.Error("it entered although the first waiter may have been working")
		}
	})
}
