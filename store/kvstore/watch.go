package kvstore

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
)

const (
	watchLinger = 2 * time.Second // a waiter is usually back after one Try
	watchRetry  = time.Minute     // after a refusal
)

// watch is the state of a cell's watch.
type watch struct {
	users  int                // the waiters that need it
	stop   context.CancelFunc // nil unless it runs
	linger *time.Timer        // set while it runs without users
	live   bool               // it has delivered an item, and has not failed since
}

// watcher returns nil if waiters must poll.
func (s *Store) watcher() Watcher {
	if refused := s.watchRefused.Load(); refused != nil && time.Since(*refused) < watchRetry {
		return nil
	}
	w, _ := s.backend.(Watcher)
	return w
}

// joinWatch keeps the record watched until leaveWatch is called.
func (c *cell) joinWatch() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.watch.users++
	if c.watch.linger != nil {
		c.watch.linger.Stop()
	}
	if c.watch.stop == nil && c.store.profile.Signals {
		ctx, cancel := context.WithCancel(c.store.tasks.Context())
		c.watch.stop = cancel
		c.store.tasks.Go(func() { c.runWatch(ctx) })
	}
}

func (c *cell) leaveWatch() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.watch.users--
	if c.watch.users == 0 && c.watch.stop != nil {
		c.watch.linger = time.AfterFunc(watchLinger, c.stopIdleWatch)
	}
}

func (c *cell) stopIdleWatch() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.watch.users == 0 && c.watch.stop != nil {
		c.watch.linger.Stop()
		c.watch.stop()
		c.watch = watch{}
		c.notifyLocked() // Waiters far back must now poll.
	}
}

func (c *cell) runWatch(ctx context.Context) {
	for ctx.Err() == nil {
		if w := c.store.watcher(); w != nil {
			err := w.Watch(ctx, c.key, func(item Item) {
				r, err := c.decode(item)
				if err == nil {
					c.publish(item, r, time.Time{})
				}
				c.setLive(ctx, err == nil) // a poll reports a damaged record
			})
			c.setLive(ctx, false)
			if lockerr.IsPermanentRefusal(err) {
				c.store.watchRefused.Store(new(time.Now()))
			}
		}
		backoff.Sleep(ctx, task.Jitter(2*time.Second))
	}
}

// setLive does nothing for a watch that was stopped, because another may have replaced it.
func (c *cell) setLive(ctx context.Context, live bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if ctx.Err() == nil && c.watch.live != live {
		c.watch.live = live
		c.notifyLocked()
	}
}
