package wakeup

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/line"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/queue"
)

// watchNote polls the place of a mutex without a ticket, until it should acquire or watch the lock.
func (p *QueuePoller) watchNote(c *line.Contender, wake func()) (stop func()) {
	key := "\x00" + c.Owner + c.Name // no lock's name
	q := &watchedQueue{name: c.Name, key: key, far: true, contender: c}
	q.waiters = map[string]*queueWaiter{c.Owner: {wake: wake}}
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
func (p *QueuePoller) pollPlaces(queues []*watchedQueue) {
	var places []*sqlstore.Place
	read := false // The error would not show that a table is missing.
	_ = p.sender.Background(func(ctx context.Context) error {
		err := p.orderWaiters(ctx, queues)
		if err == nil {
			places = p.firstPlaces(queues)
			err = p.guard.ReadPlaces(ctx, places)
		}
		read = err == nil
		return err
	})
	if !read { // As in Poller.poll, the waiters' own requests will report it.
		backoff.Sleep(p.tasks.Context(), line.MaxPoll)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	for i, q := range queues {
		switch {
		case p.queues[q.key] != q:
		case !read || p.guard.HoldsOff(q.name):
			if q.contender != nil {
				q.contender.ForgetLine()
			}
			q.wakeAll()
		case q.contender != nil:
			p.stepLocked(q, q.contender.Record(places[i], now), now)
		default:
			before := q.progress
			v := q.progress.RecordTicket(places[i], q.capacity, now)
			if wait, movedUp := q.progress.TimeToFront(before); movedUp {
				p.scarcity.Keeping.RecordAdvance(q.name, v.Distance, wait)
			} else {
				p.scarcity.Keeping.RecordDistance(q.name, v.Distance)
			}
			p.stepLocked(q, v, now)
		}
	}
}

func (p *QueuePoller) stepLocked(q *watchedQueue, v line.View, now time.Time) {
	if v.Quick() {
		p.poller.recordQuickLine(q.name)
	}
	switch step, pause := v.Next(); step {
	case line.ReadPlace:
		q.pollAt(now.Add(pause))
	case line.ReadFront:
		q.far, q.due = false, time.Time{}
	case line.WatchRow:
		p.removeLocked(q)
		q.stopWatching = p.poller.watch(q.name, q.contender.Busy(v.Row), q.wakeAll)
	case line.SendAcquire:
		p.removeLocked(q)
		q.wakeAll()
	}
}

// orderWaiters reads the arrivals that are needed to tell which of a queue's waiters is first.
func (p *QueuePoller) orderWaiters(ctx context.Context, queues []*watchedQueue) error {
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
	for ids := range slices.Chunk(slices.Sorted(maps.Keys(unknown)), sqlstore.MaxBatch) {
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
func (p *QueuePoller) firstPlaces(queues []*watchedQueue) []*sqlstore.Place {
	p.mu.Lock()
	defer p.mu.Unlock()
	places := make([]*sqlstore.Place, len(queues))
	for i, q := range queues {
		if q.contender != nil {
			places[i] = queue.NotePlace(q.name, q.contender.Owner)
			continue
		}
		var first queueWaiter
		for _, w := range q.waiters {
			earlier := w.order != 0 && w.order < first.order
			if first.order == 0 || earlier {
				first = *w
			}
		}
		places[i] = &sqlstore.Place{Name: q.name, Line: q.name, ID: first.id}
	}
	return places
}
