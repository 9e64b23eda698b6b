package wakeup

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/conns"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/erasure"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/line"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/queue"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/send"
)

// A QueuePoller wakes a fair waiter when no earlier ticket conflicts with it. From then on,
// the waiter uses the poller like any other, so a release wakes only the first waiter, or
// the readers at the front. It also wakes a semaphore's waiters once their permits are free.
// Further back, and for a mutex in a crowd, it reads only a place; see package line.
type QueuePoller struct {
	backend  sqlstore.Backend
	tasks    *task.Group
	sender   *send.Sender
	scarcity *conns.Scarcity
	guard    *erasure.Guard
	poller   *Poller // takes over the waiters that watch a lock's row

	changed chan struct{} // a queue is due earlier

	mu      sync.Mutex // guards the fields below and each watchedQueue
	queues  map[string]*watchedQueue
	running bool
}

// A watchedQueue has this client's waiters with tickets for one name, or one waiter without.
type watchedQueue struct {
	name, key string
	waiters   map[string]*queueWaiter // by owner
	due       time.Time               // zero for at once
	far       bool                    // polls read only the place of the first waiter

	// These are for tickets.
	first    int64     // the ID of the first ticket
	moved    time.Time // when first changed
	capacity int       // 0 unless a waiter has asked for permits
	progress line.Progress

	// These are for a waiter without a ticket.
	contender    *line.Contender
	stopWatching func() // set once it watches the lock's row instead
}

type queueWaiter struct {
	wake    func()
	id      int64 // of its ticket
	arrival int64 // for a reader, at most that of its ticket; otherwise 0
	order   int64 // the arrival of its ticket, or 0; used only by the poller's goroutine

	permits, capacity int // as in driver.Request
}

// NewQueuePoller returns a QueuePoller without waiters.
func NewQueuePoller(b sqlstore.Backend, tasks *task.Group, sender *send.Sender, scarcity *conns.Scarcity, guard *erasure.Guard, poller *Poller) *QueuePoller {
	return &QueuePoller{
		backend: b, tasks: tasks, sender: sender, scarcity: scarcity, guard: guard, poller: poller,
		changed: make(chan struct{}, 1), queues: make(map[string]*watchedQueue),
	}
}

// Watch watches the waiter's line, or else the lock's row.
func (p *QueuePoller) Watch(r driver.Request, b *driver.Busy, wake func()) (stop func()) {
	switch seen := b.Seen.(type) {
	case line.BehindTicket:
		w := &queueWaiter{wake: wake, id: sqlstore.TicketID(r.Name, r.Owner), arrival: seen.Arrival, permits: r.Permits, capacity: r.Capacity}
		return p.watchTicket(r.Name, r.Owner, w, seen.Far)
	case line.Observation:
		c := seen.Contender
		givesWay := c != nil && b.Reserved
		inLine := c != nil && seen.State == sqlstore.Held && c.StandsInLine()
		if givesWay || inLine {
			return p.watchNote(c, wake)
		}
	}
	return p.poller.watch(r.Name, b, wake)
}

func (p *QueuePoller) watchTicket(name, owner string, w *queueWaiter, far bool) (stop func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	q := p.queues[name]
	if q == nil {
		q = &watchedQueue{name: name, key: name, far: far, waiters: make(map[string]*queueWaiter)}
		p.addLocked(q)
	} else if q.far && !far {
		q.far, q.due = false, time.Time{}
		signal(p.changed)
	}
	q.waiters[owner] = w
	q.capacity = cmp.Or(w.capacity, q.capacity)
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(q.waiters, owner)
		if len(q.waiters) == 0 {
			p.removeLocked(q)
		}
	}
}

func (p *QueuePoller) addLocked(q *watchedQueue) {
	p.queues[q.key] = q
	signal(p.changed)
	if !p.running {
		p.running = true
		p.tasks.Go(p.run)
	}
}

func (p *QueuePoller) removeLocked(q *watchedQueue) {
	if p.queues[q.key] == q {
		delete(p.queues, q.key)
	}
}

// PollNow is called when this client has deleted a ticket.
func (p *QueuePoller) PollNow(name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if q := p.queues[name]; q != nil {
		q.due = time.Time{}
		signal(p.changed)
	}
}

func (p *QueuePoller) run() {
	lookedAt := time.Now()
	for ctx := p.tasks.Context(); ctx.Err() == nil; {
		due, delay, ok := p.due()
		if !ok {
			return
		}
		near := len(due.locks) + len(due.semaphores)
		n := near + len(due.places)
		if n == 0 {
			select {
			case <-p.changed:
			case <-time.After(delay):
			case <-ctx.Done():
			}
			continue
		}
		p.scarcity.Pace(true)
		if near > 0 && time.Since(lookedAt) >= watchedPoll { // These waiters must also know the holders.
			lookedAt = time.Now()
			_ = p.sender.Background(p.guard.LookAt(p.nearNames()))
		}
		slices.Sort(due.locks)
		for batch := range slices.Chunk(due.locks, sqlstore.MaxBatch) {
			poll(p, batch, p.fronts, (*watchedQueue).updateLock)
		}
		slices.Sort(due.semaphores)
		for batch := range slices.Chunk(due.semaphores, sqlstore.MaxBatch) {
			poll(p, batch, p.semaphores, (*watchedQueue).updateSemaphore)
		}
		for batch := range slices.Chunk(due.places, sqlstore.MaxBatch) {
			p.pollPlaces(batch)
		}
		if near == 0 && len(p.nearNames()) == 0 {
			lookedAt = time.Now()
		}
		backoff.Sleep(ctx, time.Duration(n-1)*pausePerName)
	}
}

// nearNames returns the names whose polls do not read the lock's row.
func (p *QueuePoller) nearNames() (names []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, q := range p.queues {
		if !q.far {
			names = append(names, q.name)
		}
	}
	slices.Sort(names)
	return names
}

// duePolls has the queues to poll, by their statements.
type duePolls struct {
	places            []*watchedQueue
	locks, semaphores []string
}

// due returns the queues to poll, or else the time until there are some. It returns false
// if the goroutine must end.
func (p *QueuePoller) due() (due duePolls, delay time.Duration, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now, delay := time.Now(), line.MaxLinePause
	for _, q := range p.queues {
		delay = min(delay, q.due.Sub(now))
	}
	for _, q := range p.queues {
		// Names that are due soon join in, so that idle queues share their statements.
		if delay > 0 || q.due.Sub(now) > line.MaxPoll/2 {
			continue
		}
		q.due = now.Add(line.MaxPoll)
		switch {
		case q.far:
			due.places = append(due.places, q)
		case q.capacity > 0:
			due.semaphores = append(due.semaphores, q.name)
		default:
			due.locks = append(due.locks, q.name)
		}
	}
	p.running = len(p.queues) > 0
	return due, delay, p.running
}

func (p *QueuePoller) fronts(ctx context.Context, names []string) (map[string][]sqlstore.Ticket, error) {
	return queue.ReadFronts(ctx, p.backend, names)
}

func (p *QueuePoller) semaphores(ctx context.Context, names []string) (map[string]*queue.Semaphore, error) {
	return queue.ReadSemaphores(ctx, p.backend, names)
}

// poll reads the state of names and updates their queues. After a failure, each state is zero.
func poll[T any](p *QueuePoller, names []string, read func(context.Context, []string) (map[string]T, error), update func(*watchedQueue, T, time.Time)) {
	var states map[string]T
	err := p.sender.Background(func(ctx context.Context) (err error) {
		states, err = read(ctx, names)
		return err
	})
	if err != nil { // As in Poller.poll, the waiters' own requests will report it.
		backoff.Sleep(p.tasks.Context(), line.MaxPoll)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	for _, name := range names {
		if p.guard.HoldsOff(name) {
			delete(states, name) // That wakes all its waiters.
		}
		if q := p.queues[name]; q != nil {
			first := q.first
			update(q, states[name], now)
			if first != 0 && first != q.first && !q.far {
				p.scarcity.Keeping.RecordMove(name, 0)
			}
		}
	}
}

// updateSemaphore is like update, and also wakes the waiters that need not be first.
func (q *watchedQueue) updateSemaphore(m *queue.Semaphore, now time.Time) {
	if m == nil {
		m = new(queue.Semaphore)
	}
	for owner, w := range q.waiters {
		if w.permits > 0 && (m.Conflict(w.capacity) != nil || m.Fits(owner, w.permits, w.capacity)) {
			w.wake()
		}
	}
	q.update(m.Front, m.Free(), now)
}

func (q *watchedQueue) updateLock(front []sqlstore.Ticket, now time.Time) { q.update(front, 0, now) }

// update wakes the waiters whose turn has come, and schedules the next poll. Polls are
// frequent only near the front of a queue that moves.
func (q *watchedQueue) update(front []sqlstore.Ticket, freePermits int, now time.Time) {
	q.progress = line.Progress{} // The time near the front is not part of the next waiter's pace.
	if len(front) == 0 {
		q.wakeAll()
		return
	}
	exclusive := queue.FirstExclusive(front)
	for _, w := range q.waiters {
		if w.arrival > 0 && (exclusive == 0 || w.arrival < exclusive) {
			w.wake()
		}
	}
	if q.first != front[0].ID {
		q.first, q.moved = front[0].ID, now
	}
	ahead := slices.IndexFunc(front, func(t sqlstore.Ticket) bool { return q.waiters[t.Owner] != nil })
	if ahead < 0 {
		q.far = line.IsFar(front, freePermits)
		if q.far {
			q.pollAt(now.Add(sqlstore.FrontSize * line.MinPausePerTurn))
		}
		return
	}
	if ahead == 0 {
		q.waiters[front[0].Owner].wake()
	}
	q.far = line.IsFar(front[:ahead], freePermits)
	pause := max(now.Sub(q.moved)/2, time.Duration(ahead)*line.MinPausePerTurn, minPoll)
	q.pollAt(now.Add(min(pause, line.MaxPoll)))
}

// pollAt schedules the next poll, unless one has been asked for meanwhile.
func (q *watchedQueue) pollAt(t time.Time) {
	if !q.due.IsZero() {
		q.due = t
	}
}

func (q *watchedQueue) wakeAll() {
	for _, w := range q.waiters {
		w.wake()
	}
}
