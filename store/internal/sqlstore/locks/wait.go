package locks

import (
	"context"
	"sync/atomic"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/line"
)

// Wait implements driver.Store.
func (s *Store) Wait(ctx context.Context, r driver.Request, b *driver.Busy) error {
	if ctx.Err() == nil {
		woken := make(chan struct{}, 1)
		defer s.Watch(r, b, func() { signal(woken) })()
		select {
		case <-woken:
		case <-ctx.Done():
		}
	}
	if s.tasks.Stopped() {
		return driver.ErrClosed
	}
	return ctx.Err()
}

// Watch implements driver.Watcher.
func (s *Store) Watch(r driver.Request, b *driver.Busy, wake func()) (stop func()) {
	if b == nil || s.tasks.Stopped() {
		wake()
		return func() {}
	}
	if b.Resting && !r.Fair { // The next request has no After to show the contention.
		s.contenders.Add(driver.Hold{Name: r.Name})
	}
	stopSighting, stopCounting := s.guard.Watch(r.Name, b, line.SeenToken(b)), s.scarcity.Wait()
	var woken atomic.Bool
	wakeCaller := wake
	wake = func() {
		woken.Store(true)
		wakeCaller()
	}
	stopPolls := s.queuePoller.Watch(r, b, wake)
	stopTicket := func() {}
	if r.Queue {
		stopTicket = s.tickets.Watch(r, wake)
	}
	stopClose := context.AfterFunc(s.tasks.Context(), wake)
	return func() {
		stopPolls()
		stopTicket()
		stopClose()
		stopCounting()
		stopSighting(woken.Load())
	}
}
