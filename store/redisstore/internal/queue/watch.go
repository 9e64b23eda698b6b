package queue

import (
	"container/list"
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/pubsub"
)

// A watch is one wait between two acquires.
type watch struct {
	client  *Client
	topic   *pubsub.Topic
	ticket  *ticket // nil if the watch has joined the topic itself
	name    string
	element *list.Element
	wake    func()

	// A client subscribes to the channel of Redisson's read-write lock only while Redisson holds
	// that lock, because its ACL may deny the channel. Otherwise redisson is nil.
	redisson *list.Element

	mu        sync.Mutex // guards the fields below
	seen      uint64     // the topic's cursor
	heard     uint64     // that of Redisson's channel
	timer     *time.Timer
	expiry    time.Time // when the hold should have expired; a refresh moves it
	due       time.Time // the earliest other reason to wake; zero if there is none
	notBefore time.Time // overrides both
}

// Watch implements driver.Watcher.
func (c *Client) Watch(r driver.Request, b *driver.Busy, wake func()) (stop func()) {
	if w := c.startWatch(r, b, wake); w != nil {
		return w.stop
	}
	wake()
	return func() {}
}

// Wait implements the method of driver.Store.
func (c *Client) Wait(ctx context.Context, r driver.Request, b *driver.Busy) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	woken, wake := context.WithCancel(c.config.Tasks.Context())
	defer wake()
	w := c.startWatch(r, b, wake)
	if w == nil {
		return driver.ErrClosed
	}
	select {
	case <-ctx.Done():
		w.stop()
		c.config.Subscriber.Canceled(w.topic)
		return ctx.Err()
	case <-woken.Done():
		w.stop()
	}
	if c.config.Tasks.Stopped() {
		return driver.ErrClosed
	}
	b.Seen = w.seen // a quorum may wait again without a Try
	return nil
}

// startWatch returns nil if the store is closed.
func (c *Client) startWatch(r driver.Request, b *driver.Busy, wake func()) *watch {
	now := time.Now()
	w := &watch{client: c, name: r.Name, wake: wake, expiry: now.Add(expiryDelay(b.Left, b.Position))}
	w.seen, _ = b.Seen.(uint64)
	c.recordHolder(b.Owner, now)
	c.mu.Lock()
	defer c.mu.Unlock()
	if t := c.tickets[r.Owner]; t != nil {
		t.watch, w.ticket, w.topic, w.notBefore = w, t, t.topic, t.notBefore
		if t.called {
			w.due = now
		} else if t.queued && t.flags.state == polling {
			w.due = now.Add(task.Jitter(pollUnsubscribed))
		} else if !t.queued && c.countable() { // The server has refused the ticket, perhaps only for now.
			w.due = now.Add(task.Jitter(refreshInterval))
		}
		if d := t.recheckDelay(b); d > 0 {
			w.dueIn(d)
		}
	} else if w.topic = c.join(r.Name, false); w.topic == nil {
		return nil
	}
	if d := c.pollInterval(b, c.config.Subscriber.SwapHolder(w.topic, b.Owner)); d > 0 {
		w.dueIn(task.Jitter(d))
	}
	c.config.AddWaiters(w.name, 1)
	w.element = c.config.Subscriber.Watch(w.topic, w)
	if t := w.ticket; t != nil && t.obstacle.Redisson && t.redisson != nil {
		w.heard = t.heard
		w.redisson = c.config.Subscriber.Watch(t.redisson, pubsub.WatcherFunc(func(s pubsub.Status) { w.topicChanged(s, &w.heard) }))
	}
	return w
}

func (w *watch) stop() {
	c := w.client
	c.config.Subscriber.Unwatch(w.topic, w.element)
	if w.redisson != nil {
		c.config.Subscriber.Unwatch(w.ticket.redisson, w.redisson)
	}
	c.config.AddWaiters(w.name, -1)
	if w.ticket == nil {
		c.config.Subscriber.Leave(w.topic)
	} else {
		c.mu.Lock()
		w.ticket.watch = nil
		c.mu.Unlock()
	}
	if w.timer != nil { // nothing else can reach w now
		w.timer.Stop()
	}
}

// Changed implements pubsub.Watcher.
func (w *watch) Changed(s pubsub.Status) { w.topicChanged(s, &w.seen) }

// topicChanged handles the status of a topic whose cursor is in seen.
func (w *watch) topicChanged(s pubsub.Status, seen *uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case s.Closed:
		w.dueIn(0)
	case s.Cursor == 0:
		w.dueIn(task.Jitter(pollUnsubscribed))
	case s.Cursor == *seen:
	case s.Reconnected && *seen != 0:
		*seen = s.Cursor
		w.dueIn(rand.N(reconnectJitter))
	default:
		*seen = s.Cursor
		w.dueIn(0)
	}
	w.arm()
}

// call wakes the waiter as soon as notBefore has passed.
func (w *watch) call(notBefore time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.notBefore = notBefore
	w.dueIn(0)
	w.arm()
}

func (w *watch) setExpiry(d time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.expiry = time.Now().Add(d)
	w.arm()
}

// dueIn limits the remaining wait to d. The caller must hold w.mu and then call arm.
func (w *watch) dueIn(d time.Duration) {
	if at := time.Now().Add(d); w.due.IsZero() || at.Before(w.due) {
		w.due = at
	}
}

// arm wakes the waiter or sets its timer. The caller must hold w.mu.
func (w *watch) arm() {
	d := time.Until(w.expiry)
	if !w.due.IsZero() {
		d = min(d, time.Until(w.due))
	}
	if !w.notBefore.IsZero() {
		d = max(d, time.Until(w.notBefore))
	}
	switch {
	case d <= 0:
		w.wake()
	case w.timer == nil:
		w.timer = time.AfterFunc(d, w.wake)
	default:
		w.timer.Reset(d)
	}
}
