package kvstore

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/kvstore/internal/state"
)

const (
	minPoll      = 10 * time.Millisecond
	maxPoll      = 1500 * time.Millisecond
	watchPoll    = 5 * time.Second // in case a watch has failed silently
	overflowPoll = 2 * time.Second // on average, for a waiter that the queue has no room for
)

// turn returns the time for which this client's loose tickets keep a free lock.
func (s *Store) turn() time.Duration {
	if s.watcher() != nil {
		return time.Second
	}
	return maxPoll + 500*time.Millisecond
}

// BeginWait implements driver.WaitTracker. A loose ticket can come late or be dropped, and the
// next one should still show the start of the wait.
func (s *Store) BeginWait(_, owner string) (end func()) {
	s.waits.Store(owner, time.Now())
	return func() { s.waits.Delete(owner) }
}

// waitedFor returns the time since BeginWait, or 0.
func (s *Store) waitedFor(owner string) time.Duration {
	if since, ok := s.waits.Load(owner); ok {
		return time.Since(since.(time.Time))
	}
	return 0
}

// An outlook is what a record means to a waiter.
type outlook struct {
	ready   bool
	recheck time.Duration // the time after which the same record may mean something else
	ahead   int           // the number of waiters that will be served first

	unwatched bool          // the waiter needs no watch
	pollDelay time.Duration // added to the time between its polls
}

// Wait implements driver.Store.
func (s *Store) Wait(ctx context.Context, r driver.Request, b *driver.Busy) error {
	_, err := withCell(ctx, s, Locks, r.Name, func(ctx context.Context, c *cell) (any, error) {
		if tx, _ := c.peek(); r.Queue && tx != nil && tx.Place(r.Owner) < 0 {
			return nil, c.waitForRoom(ctx, r)
		}
		return nil, c.follow(ctx, r.Owner, func(tx *state.Tx) outlook { return c.lookAhead(tx, r, b) })
	})
	return err
}

// lookAhead runs Try on a copy of the record, to find out whether a real one is due. It
// updates last.Seen, so that the next Try knows the latest holders.
func (c *cell) lookAhead(tx *state.Tx, r driver.Request, last *driver.Busy) outlook {
	r.After = last
	var o outlook
	if place := tx.Place(r.Owner); place >= 0 && c.store.profile.Signals {
		o.ahead = place
		if tx.FarBack(place) {
			o.unwatched, o.pollDelay = true, tx.PollDelay(place, c.sincePoll())
		}
	}
	_, err := tx.Try(state.Request{Request: r, Starving: c.starving()})
	o.recheck = tx.NextExpiry()
	if _, paused := errors.AsType[*state.Deferred](err); paused {
		return o
	}
	busy, ok := errors.AsType[*driver.Busy](err)
	if !ok || busy.Erased || busy.Resting != last.Resting { // After a loss of data, the engine relies on Resting.
		return outlook{ready: true}
	}
	before, _ := last.Seen.(*state.Seen)
	last.Seen = busy.Seen
	switch {
	case tx.Changes > 0:
		wait := c.untilTickets()
		o.ready, o.recheck = wait <= 0, min(o.recheck, wait)
	case busy.Position == 0:
		o.ready = before == nil || before.Token != tx.Token
	default:
		o.ahead = busy.Position - 1
		o.recheck = min(o.recheck, tx.UntilRefresh(tx.Tickets[o.ahead]))
	}
	return o
}

// peek returns the latest known state, or nil, and a channel that is closed when there is news.
func (c *cell) peek() (*state.Tx, <-chan struct{}) {
	c.mu.Lock()
	snap, changed := c.latest, c.changed
	c.mu.Unlock()
	if snap == nil {
		return nil, changed
	}
	return c.begin(snap, ""), changed
}

// follow waits until the outlook is ready or a poll fails. All waiters of a record share one
// watch and each other's polls.
func (c *cell) follow(ctx context.Context, owner string, look func(*state.Tx) outlook) error {
	defer c.addWaiter(owner)()
	jitter := 1 - rand.Float64()/4
	watching := false
	for ctx.Err() == nil {
		tx, changed := c.peek()
		o := outlook{recheck: maxPoll}
		if tx != nil {
			o = look(tx)
		}
		if o.ready {
			return nil
		}
		if !watching && !o.unwatched {
			watching = true
			c.joinWatch()
			defer c.leaveWatch()
		}
		if wait := c.claimPoll(o, jitter); wait > 0 {
			_, _ = c.store.tasks.SleepOrWake(ctx, min(wait, o.recheck), changed)
		} else if err := c.poll(ctx); err != nil {
			return c.store.tasks.Sleep(ctx, max(10*minPoll, lockerr.RetryAfter(err))) // the caller's next request reports the cause
		}
	}
	return ctx.Err()
}

// addWaiter keeps the owner's ticket fresh until remove is called.
func (c *cell) addWaiter(owner string) (remove func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waiting[owner]++
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.waiting[owner]--; c.waiting[owner] == 0 {
			delete(c.waiting, owner)
		}
	}
}

// claimPoll returns the time until a waiter should poll. If that is now, no other waiter will.
// Polls are rarer far back in the queue, and the longer the lock has not changed hands.
func (c *cell) claimPoll(o outlook, jitter float64) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	interval := watchPoll
	if !c.watch.live {
		forPlace := max(minPoll, c.latency)*time.Duration(1+o.ahead) + o.pollDelay
		forStandstill := max(0, c.polled.Sub(c.moved)) / 4
		interval = min(forPlace+forStandstill, maxPoll)
	}
	wait := time.Until(c.polled.Add(time.Duration(float64(interval) * jitter)))
	if wait <= 0 {
		c.polled = time.Now()
	}
	return wait
}

func (c *cell) sincePoll() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Since(c.polled)
}

func (c *cell) poll(ctx context.Context) error {
	select {
	case c.store.slots <- struct{}{}:
		defer func() { <-c.store.slots }()
	case <-ctx.Done():
		return ctx.Err()
	}
	ctx, cancel := context.WithTimeout(ctx, task.Timeout)
	defer cancel()
	_, err := c.read(ctx)
	return err
}

// waitForRoom waits until it is worth asking for a ticket again. Others keep the lock in
// use, so it needs no watch. A client's waiters ask one at a time, which keeps the cost
// the same for any number of them.
func (c *cell) waitForRoom(ctx context.Context, r driver.Request) error {
	select {
	case c.overflow <- struct{}{}:
		defer func() { <-c.overflow }()
	case <-ctx.Done():
		return ctx.Err()
	}
	end := time.Now().Add(task.Jitter(overflowPoll))
	for {
		tx, changed := c.peek()
		if tx.HasRoom(r) {
			// Without a delay, all waiters would rush for the same place.
			return c.store.tasks.Sleep(ctx, max(time.Millisecond, c.untilTickets(), tx.PauseLeft(c.starving())))
		}
		if elapsed, err := c.store.tasks.SleepOrWake(ctx, min(time.Until(end), tx.NextExpiry()), changed); elapsed || err != nil {
			return err
		}
	}
}
