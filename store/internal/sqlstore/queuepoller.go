package sqlstore

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/internal/backoff"
)

// pollPerTicket is the least time between two polls for each ticket that is ahead.
const pollPerTicket = time.Millisecond

// A queuePoller wakes a fair waiter when no earlier ticket conflicts with it. From then on,
// the waiter uses the poller like any other, so a release wakes only the first waiter, or
// the readers at the front. It also wakes a semaphore's waiters once their permits are free.
type queuePoller struct {
	store   *Store
	changed chan struct{} // a queue is due earlier

	mu      sync.Mutex // guards the fields below and each watchedQueue
	queues  map[string]*watchedQueue
	running bool
}

// A watchedQueue has this client's waiters for one name.
type watchedQueue struct {
	waiters map[string]queueWaiter // by owner
	first   int64                  // the ID of the first ticket
	moved   time.Time              // when first changed
	due     time.Time              // zero for at once

	semaphore bool // a waiter has asked for permits
}

type queueWaiter struct {
	wake    func()
	arrival int64 // for a reader, at most that of its ticket; otherwise 0

	permits, capacity int // as in driver.Request
}

func (p *queuePoller) watch(name, owner string, w queueWaiter) (stop func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	q := p.queues[name]
	if q == nil {
		q = &watchedQueue{waiters: make(map[string]queueWaiter)}
		p.queues[name] = q
		signal(p.changed)
	}
	q.waiters[owner], q.semaphore = w, q.semaphore || w.permits > 0
	if !p.running {
		p.running = true
		p.store.tasks.Go(p.run)
	}
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if delete(q.waiters, owner); len(q.waiters) == 0 && p.queues[name] == q {
			delete(p.queues, name)
		}
	}
}

// pollNow is called when this client has deleted a ticket.
func (p *queuePoller) pollNow(name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if q := p.queues[name]; q != nil {
		q.due = time.Time{}
		signal(p.changed)
	}
}

func (p *queuePoller) run() {
	lookedAt := time.Now()
	for ctx := p.store.tasks.Context(); ctx.Err() == nil; {
		locks, semaphores, delay, ok := p.due()
		if !ok {
			return
		}
		n := len(locks) + len(semaphores)
		if n == 0 {
			select {
			case <-p.changed:
			case <-time.After(delay):
			case <-ctx.Done():
			}
			continue
		}
		p.store.scarcity.pace(true)
		if time.Since(lookedAt) >= watchedPoll { // These waiters must also know the holders.
			lookedAt = time.Now()
			_ = p.store.background(p.store.lookAt(p.names()))
		}
		slices.Sort(locks)
		for batch := range slices.Chunk(locks, MaxBatch) {
			poll(p, batch, p.store.fronts, (*watchedQueue).update)
		}
		slices.Sort(semaphores)
		for batch := range slices.Chunk(semaphores, MaxBatch) {
			poll(p, batch, p.store.readSemaphores, (*watchedQueue).updateSemaphore)
		}
		backoff.Sleep(ctx, time.Duration(n-1)*pausePerName)
	}
}

func (p *queuePoller) names() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Sorted(maps.Keys(p.queues))
}

// due returns the names to poll, or else the time until there are some. It returns false
// if the goroutine must end.
func (p *queuePoller) due() (locks, semaphores []string, delay time.Duration, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now, delay := time.Now(), maxPoll
	for _, q := range p.queues {
		delay = min(delay, q.due.Sub(now))
	}
	for name, q := range p.queues {
		// Names that are due soon join in, so that idle queues share their statements.
		if delay > 0 || q.due.Sub(now) > maxPoll/2 {
			continue
		}
		if q.due = now.Add(maxPoll); q.semaphore {
			semaphores = append(semaphores, name)
		} else {
			locks = append(locks, name)
		}
	}
	p.running = len(p.queues) > 0
	return locks, semaphores, delay, p.running
}

// poll reads the state of names and updates their queues. After a failure, each state is zero.
func poll[T any](p *queuePoller, names []string, read func(context.Context, []string) (map[string]T, error), update func(*watchedQueue, T, time.Time)) {
	var states map[string]T
	err := p.store.background(func(ctx context.Context) (err error) {
		states, err = read(ctx, names)
		return err
	})
	if err != nil { // As in poller.poll, the waiters' own requests will report it.
		backoff.Sleep(p.store.tasks.Context(), maxPoll)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	for _, name := range names {
		if p.store.sightings.holdsOff(name) {
			delete(states, name) // That wakes all its waiters.
		}
		if q := p.queues[name]; q != nil {
			update(q, states[name], now)
		}
	}
}

// updateSemaphore is like update, and also wakes the waiters that need not be first.
func (q *watchedQueue) updateSemaphore(m *semaphore, now time.Time) {
	if m == nil {
		m = new(semaphore)
	}
	for owner, w := range q.waiters {
		if w.permits > 0 && (m.conflict(w.capacity) != nil || m.fits(owner, w.permits, w.capacity)) {
			w.wake()
		}
	}
	q.update(m.front, now)
}

// update wakes the waiters whose turn has come, and schedules the next poll. Polls are
// frequent only near the front of a queue that moves.
func (q *watchedQueue) update(front []Ticket, now time.Time) {
	exclusive := firstExclusive(front)
	for _, w := range q.waiters {
		if len(front) == 0 || w.arrival > 0 && (exclusive == 0 || w.arrival < exclusive) {
			w.wake()
		}
	}
	if len(front) == 0 {
		return
	}
	if q.first != front[0].ID {
		q.first, q.moved = front[0].ID, now
	}
	ahead := slices.IndexFunc(front, func(t Ticket) bool { return q.waiters[t.Owner].wake != nil })
	if ahead == 0 {
		q.waiters[front[0].Owner].wake()
	}
	if ahead >= 0 && !q.due.IsZero() {
		q.due = now.Add(min(max(now.Sub(q.moved)/2, time.Duration(ahead)*pollPerTicket, minPoll), maxPoll))
	}
}
