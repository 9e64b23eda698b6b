package memstore

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

// Wait implements driver.Store.
func (c *store) Wait(ctx context.Context, r driver.Request, b *driver.Busy) error {
	storeutil.Await(ctx, func(wake func()) func() { return c.Watch(r, b, wake) })
	if c.isClosed() {
		return driver.ErrClosed
	}
	return ctx.Err()
}

// Watch implements driver.Watcher. Checking the lock and adding the watcher under one
// mutex prevents lost wake-ups.
func (c *store) Watch(r driver.Request, b *driver.Busy, wake func()) (stop func()) {
	s := c.server
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	l := s.lookup(r.Name, now)
	w := &watcher{client: c, lock: l, owner: r.Owner, ticket: l.queue.byOwner[r.Owner], wake: wake}
	d := w.timeout(b, now)
	if d <= 0 || c.isClosed() {
		wake()
		return func() {}
	}
	w.start(d, now)
	return w.stop
}

// watcher is one call of Watch.
type watcher struct {
	client *store
	lock   *lock
	owner  string
	ticket *ticket // nil if the owner has none
	wake   func()
	timer  *time.Timer
}

// timeout returns the time until the owner should try again without a notification.
func (w *watcher) timeout(b *driver.Busy, now time.Time) time.Duration {
	if t := w.ticket; t != nil { // only Try refreshes a ticket
		return t.validity.Sent.Add(t.validity.TTL / 3).Sub(now)
	}
	h := w.lock.holds.first()
	if h == nil || b == nil || b.Position > 0 || b.Seen != any(w.lock.version) {
		return 0
	}
	return h.expires.Sub(now) // more current than b.Left
}

func (w *watcher) start(timeout time.Duration, now time.Time) {
	c, l := w.client, w.lock
	w.timer = time.AfterFunc(timeout, w.wake)
	c.watchers.add(w)
	if w.ticket != nil {
		w.ticket.watchers.add(w)
		l.ticketWatchers++
		c.server.schedule(l, now)
		return
	}
	l.watchers.add(w)
	l.waiting.add(c, 1)
	l.unqueued.add(c, 1)
}

func (w *watcher) stop() {
	c, l := w.client, w.lock
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	w.timer.Stop()
	delete(c.watchers, w)
	if w.ticket != nil {
		delete(w.ticket.watchers, w)
		l.ticketWatchers--
		c.server.schedule(l, time.Now())
		return
	}
	delete(l.watchers, w)
	l.waiting.add(c, -1)
	l.unqueued.add(c, -1)
}

// watchers is a set whose zero value is ready to use.
type watchers map[*watcher]struct{}

func (ws *watchers) add(w *watcher) {
	if *ws == nil {
		*ws = watchers{}
	}
	(*ws)[w] = struct{}{}
}

func (ws watchers) wake() {
	for w := range ws {
		w.wake()
	}
}

// clientCounts counts waiters by client. Its zero value is ready to use.
type clientCounts map[*store]int

func (m *clientCounts) add(c *store, n int) {
	if *m == nil {
		*m = clientCounts{}
	}
	if (*m)[c] += n; (*m)[c] == 0 {
		delete(*m, c)
	}
}

// others returns the number of clients other than c.
func (m clientCounts) others(c *store) int { return len(m) - min(m[c], 1) }
