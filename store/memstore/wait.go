package memstore

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// Wait implements driver.Store without starting a goroutine. A release wakes all
// waiters by closing one channel. Expiry needs no notification: each waiter sets a
// timer from the hold itself, which is more current than b.Left.
func (c *store) Wait(ctx context.Context, r driver.Request, b *driver.Busy) error {
	if c.isClosed() {
		return driver.ErrClosed
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	l, signal, left := c.addWaiter(r, b)
	if l == nil {
		return nil
	}
	defer c.removeWaiter(l)
	timer := time.NewTimer(left)
	defer timer.Stop()
	select {
	case <-signal:
		return nil
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-c.closed:
		return driver.ErrClosed
	}
}

// addWaiter registers c as a waiter for r.Name. It returns a nil lock if the caller
// should retry immediately. Comparing the version and getting the channel under one
// mutex prevents lost wake-ups.
func (c *store) addWaiter(r driver.Request, b *driver.Busy) (*lock, <-chan struct{}, time.Duration) {
	s := c.server
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	l := s.lookup(r.Name, now)
	h := l.blocker()
	if h == nil || b == nil || b.Seen != any(l.version) {
		return nil, nil, 0
	}
	if l.signal == nil {
		l.signal = make(chan struct{})
	}
	if l.waiting == nil {
		l.waiting = map[*store]int{}
	}
	l.waiting[c]++
	return l, l.signal, h.expires.Sub(now)
}

func (c *store) removeWaiter(l *lock) {
	s := c.server
	s.mu.Lock()
	defer s.mu.Unlock()
	if l.waiting[c]--; l.waiting[c] == 0 {
		delete(l.waiting, c)
	}
	if len(l.waiting) == 0 {
		l.signal = nil
	}
}
