package quorum

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// maxWakeJitter bounds the random delay before a waiter retries. Waiters that retried
// at once would split the vote.
const maxWakeJitter = 5 * time.Millisecond

// pollInterval is how often a waiter retries if only a minority reported the lock as
// busy. An unreachable node may have recovered by then.
const pollInterval = time.Second

// Wait implements driver.Store. It waits on every node that reported the lock as busy,
// and returns when the first of them signals.
func (s *Store) Wait(ctx context.Context, r driver.Request, b *driver.Busy) error {
	if err := s.beginCall(); err != nil {
		return err
	}
	defer s.endCall()
	if err := ctx.Err(); err != nil {
		return err
	}
	waiting, stop := context.WithCancel(ctx)
	signal, n := make(chan struct{}, len(s.nodes)), 0
	done := make(chan struct{}, len(s.nodes))
	for i, b := range waitStateOf(b).votes {
		if b != nil {
			n++
			s.requests.Go(func() {
				if s.nodes[i].Wait(waiting, r, b) == nil {
					signal <- struct{}{}
				}
				done <- struct{}{}
			})
		}
	}
	defer func() {
		stop()
		for range n {
			<-done // no goroutine outlives the call
		}
	}()
	if n > 0 {
		var pollTimer <-chan time.Time
		if n < s.majority() {
			timer := time.NewTimer(pollInterval)
			defer timer.Stop()
			pollTimer = timer.C
		}
		select {
		case <-signal:
		case <-pollTimer:
		case <-ctx.Done():
		case <-s.closed:
		}
	}
	s.sleep(ctx, rand.N(maxWakeJitter))
	if s.isClosed() {
		return driver.ErrClosed
	}
	return ctx.Err()
}
