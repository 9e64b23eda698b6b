package api

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
)

// A pollingStore notices a release as late as Profile.MaxPoll allows.
type pollingStore struct {
	driver.Store
	waiters int // reported by each release
}

func (s pollingStore) Profile() driver.Profile {
	p := s.Store.Profile()
	p.MaxPoll = 100 * time.Millisecond
	return p
}

func (s pollingStore) Wait(ctx context.Context, r driver.Request, b *driver.Busy) error {
	start := time.Now()
	err := s.Store.Wait(ctx, r, b)
	backoff.Sleep(ctx, min(time.Since(start)/2, s.Profile().MaxPoll))
	return err
}

func (s pollingStore) Release(ctx context.Context, h driver.Hold) (driver.Released, error) {
	r, err := s.Store.Release(ctx, h)
	r.Waiters = s.waiters
	return r, err
}

// A crowdStore reports a crowd in its first release, and then only the one waiter that is not yielding.
type crowdStore struct {
	driver.Store
	waiters int
}

func (s *crowdStore) Release(ctx context.Context, h driver.Hold) (driver.Released, error) {
	r, err := s.Store.Release(ctx, h)
	r.Waiters, s.waiters = s.waiters, 1
	return r, err
}

func TestClientKeepsToItsShareOfACrowdWhoseOtherClientsYield(t *testing.T) {
	inBubble(t, func(e *env) {
		a, turns := e.openOn(&crowdStore{e.srv.Store(), 15}, nil), 0
		for ; len(a.events.of(holdfast.StoodBack)) == 0 && turns < 1000; turns++ {
			l := e.lock(a, "k", nil)
			time.Sleep(time.Millisecond)
			e.unlock(l)
		}
		// One of 16 clients is 100 ms ahead after 107 turns, and one of two only after 200.
		if turns != 107 {
			e.Errorf("the client yielded after %d turns of 1 ms, want 107", turns)
		}
	})
}

func TestPollingWaiterGetsATurnBesideATightLoop(t *testing.T) {
	for _, waiters := range []int{1, -1} {
		for _, hold := range []time.Duration{50 * time.Millisecond, 150 * time.Millisecond, 450 * time.Millisecond, time.Minute} {
			inBubble(t, func(e *env) {
				greedy, waiter := e.openOn(pollingStore{e.srv.Store(), waiters}, nil), e.openOn(pollingStore{e.srv.Store(), waiters}, nil)
				var wg sync.WaitGroup
				defer wg.Wait()
				wg.Go(func() {
					for range 20 {
						l := e.lock(greedy, "k", nil)
						time.Sleep(hold)
						e.unlock(l)
					}
				})
				time.Sleep(time.Millisecond)
				if l, err := waiter.Mutex("k", &holdfast.MutexOptions{Wait: hold + 400*time.Millisecond}).Lock(e.Context()); err != nil {
					e.Errorf("with holds of %v and a count of %d: %v", hold, waiters, err)
				} else {
					e.unlock(l)
				}
			})
		}
	}
}
