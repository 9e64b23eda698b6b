package sqlstore

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/internal/backoff"
)

// watchNote polls the place of a mutex without a ticket, until it should acquire or watch the lock.
func (p *queuePoller) watchNote(c *contender, wake func()) (stop func()) {
	key := "\x00" + c.owner + c.name // no lock's name
	q := &watchedQueue{name: c.name, key: key, far: true, contender: c}
	q.waiters = map[string]*queueWaiter{c.owner: {wake: wake}}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.addLocked(q)
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.removeLocked(q)
		if q.stopWatching != nil {
			q.stopWatching()
		}
	}
}

// pollPlaces reads the place of the client's first waiter in each queue, and takes its next step.
func (p *queuePoller) pollPlaces(queues []*watchedQueue) {
	var places []*Place
	read := false // The error would not show that a table is missing.
	_ = p.sender.background(func(ctx context.Context) error {
		err := p.orderWaiters(ctx, queues)
		if err == nil {
			places = p.firstPlaces(queues)
			err = p.guard.readPlaces(ctx, places)
		}
		read = err == nil
		return err
	})
	if !read { // As in poller.poll, the waiters' own requests will report it.
		backoff.Sleep(p.tasks.Context(), maxPoll)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	for i, q := range queues {
		switch {
		case p.queues[q.key] != q:
		case !read || p.guard.holdsOff(q.name):
			if q.contender != nil {
				q.contender.forgetLine()
			}
			q.wakeAll()
		case q.contender != nil:
			p.stepLocked(q, q.contender.record(places[i], now), now)
		default:
			before := q.progress
			v := q.progress.recordTicket(places[i], q.capacity, now)
			if wait, movedUp := q.progress.timeToFront(before); movedUp {
				p.scarcity.keeping.recordAdvance(q.name, v.distance, wait)
			} else {
				p.scarcity.keeping.recordDistance(q.name, v.distance)
			}
			p.stepLocked(q, v, now)
		}
	}
}

func (p *queuePoller) stepLocked(q *watchedQueue, v view, now time.Time) {
	if v.quick() {
		p.poller.recordQuickLine(q.name)
	}
	switch step, pause := v.next(); step {
	case readPlace:
		q.pollAt(now.Add(pause))
	case readFront:
		q.far, q.due = false, time.Time{}
	case watchRow:
		p.removeLocked(q)
		q.stopWatching = p.poller.watch(q.name, q.contender.busy(v.row), q.wakeAll)
	case sendAcquire:
		p.removeLocked(q)
		q.wakeAll()
	}
}

// orderWaiters reads the arrivals that are needed to tell which of a queue's waiters is first.
func (p *queuePoller) orderWaiters(ctx context.Context, queues []*watchedQueue) error {
	unknown := make(map[int64]*queueWaiter)
	p.mu.Lock()
	for _, q := range queues {
		for _, w := range q.waiters {
			if len(q.waiters) > 1 && w.order == 0 {
				unknown[w.id] = w
			}
		}
	}
	p.mu.Unlock()
	for ids := range slices.Chunk(slices.Sorted(maps.Keys(unknown)), MaxBatch) {
		arrivals, err := p.backend.Arrivals(ctx, ids)
		if err != nil {
			return err
		}
		for id, arrival := range arrivals {
			unknown[id].order = arrival
		}
	}
	return nil
}

// firstPlaces returns the query for each queue.
func (p *queuePoller) firstPlaces(queues []*watchedQueue) []*Place {
	p.mu.Lock()
	defer p.mu.Unlock()
	places := make([]*Place, len(queues))
	for i, q := range queues {
		if q.contender != nil {
			places[i] = notePlace(q.name, q.contender.owner)
			continue
		}
		var first queueWaiter
		for _, w := range q.waiters {
			earlier := w.order != 0 && w.order < first.order
			if first.order == 0 || earlier {
				first = *w
			}
		}
		places[i] = &Place{Name: q.name, Line: q.name, ID: first.id}
	}
	return places
}
