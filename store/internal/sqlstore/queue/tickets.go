package queue

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/send"
)

const (
	// maxTicketTTL limits how long a dead waiter delays the others.
	maxTicketTTL    = 4 * time.Second
	minTicketTTL    = 3 * time.Second
	refreshInterval = time.Second
)

// A ticketState is what the client knows about one of its tickets.
type ticketState struct {
	name       string
	ttl        time.Duration
	stored     bool      // an enqueue has succeeded
	retired    bool      // the owner may have stopped waiting
	strayUntil time.Time // the deadline of the latest enqueue that got no reply
	end        time.Time // one lock TTL after the latest Try or Watch
	wake       func()    // set during a Watch
}

// Tickets has the client's tickets. One goroutine refreshes them in batches.
type Tickets struct {
	backend sqlstore.Queue
	tasks   *task.Group
	sender  *send.Sender
	pace    func(optional bool) // delays a periodic request while connections are scarce

	enqueues, dequeues *send.Batcher
	used               atomic.Bool // there has been a ticket

	mu      sync.Mutex // guards the fields below and each ticketState
	byID    map[int64]*ticketState
	perName map[string]int
	running bool
}

// NewTickets returns a set without tickets.
func NewTickets(b sqlstore.Queue, tasks *task.Group, sender *send.Sender, pace func(optional bool)) *Tickets {
	ts := &Tickets{backend: b, tasks: tasks, sender: sender, pace: pace, byID: make(map[int64]*ticketState), perName: make(map[string]int)}
	ts.enqueues = sender.NewBatcher(send.Statement{Run: ts.enqueueBatch, SharedNames: true})
	ts.dequeues = sender.NewBatcher(send.Statement{Run: ts.dequeueBatch, SharedNames: true})
	return ts
}

// InUse reports whether the client has ever had a ticket. If not, a release need not compute an ID.
func (ts *Tickets) InUse() bool { return ts.used.Load() }

// Open registers a Try. It reports whether the ticket is new while the client has another
// for that name.
func (ts *Tickets) Open(r driver.Request) (_ sqlstore.Ticket, follows bool) {
	id := sqlstore.TicketID(r.Name, r.Owner)
	ts.used.Store(true)
	ts.mu.Lock()
	defer ts.mu.Unlock()
	t := ts.byID[id]
	if t == nil {
		t = &ticketState{name: r.Name}
		ts.byID[id] = t
		ts.perName[r.Name]++
	}
	// Each TTL needs a statement of its own in a refresh, so there are only two.
	t.ttl, t.end, t.retired = min(max(r.TTL.Truncate(time.Second), minTicketTTL), maxTicketTTL+ts.sender.Stall), time.Now().Add(r.TTL), false
	if !ts.running {
		ts.running = true
		ts.tasks.Go(ts.run)
	}
	ticket := sqlstore.Ticket{ID: id, Name: r.Name, Owner: r.Owner, Kind: r.Kind, Left: t.ttl, Permits: r.Permits, Capacity: r.Capacity}
	return ticket, !t.stored && ts.perName[r.Name] > 1
}

// update calls f with the mutex held, if the ticket is registered.
func (ts *Tickets) update(id int64, f func(*ticketState)) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if t := ts.byID[id]; t != nil {
		f(t)
	}
}

func (ts *Tickets) recordEnqueue(id int64, notAfter time.Time, err error) {
	ts.update(id, func(t *ticketState) {
		if err == nil {
			t.stored = true
		} else if errors.Is(err, driver.ErrUnknown) {
			t.strayUntil = notAfter
		}
	})
}

// Retire stops the refreshes until the next Try, and reports whether the table may have
// the ticket.
func (ts *Tickets) Retire(id int64) (stored bool) {
	ts.update(id, func(t *ticketState) {
		t.retired, t.end = true, time.Now()
		if stored = t.stored || !t.strayUntil.IsZero(); !stored {
			ts.removeLocked(id)
		}
	})
	return stored
}

// recordDequeue forgets a ticket unless a late request can still store it. It returns the
// lock's name.
func (ts *Tickets) recordDequeue(id int64, sent time.Time) (name string) {
	ts.update(id, func(t *ticketState) {
		if name = t.name; t.retired && !sent.Before(t.strayUntil) {
			ts.removeLocked(id)
		}
	})
	return name
}

func (ts *Tickets) removeLocked(id int64) {
	name := ts.byID[id].name
	delete(ts.byID, id)
	if ts.perName[name]--; ts.perName[name] == 0 {
		delete(ts.perName, name)
	}
}

// Watch keeps the ticket of r until stop is called. It calls wake if the ticket may be gone.
func (ts *Tickets) Watch(r driver.Request, wake func()) (stop func()) {
	id, ttl := sqlstore.TicketID(r.Name, r.Owner), r.TTL
	ts.update(id, func(t *ticketState) { t.wake = wake })
	return func() {
		ts.update(id, func(t *ticketState) { t.wake, t.end = nil, time.Now().Add(ttl) })
	}
}

func (ts *Tickets) run() {
	ticker := time.NewTicker(refreshInterval)
	defer ticker.Stop()
	for running := true; running; {
		select {
		case <-ticker.C:
		case <-ts.tasks.Context().Done():
			return
		}
		ts.pace(false)
		var due map[time.Duration][]int64
		due, running = ts.due()
		for ttl, ids := range due {
			slices.Sort(ids)
			for batch := range slices.Chunk(ids, sqlstore.MaxBatch) {
				ts.refresh(batch, ttl)
			}
		}
	}
}

// due returns the tickets to refresh by their TTLs. It returns false if the goroutine must end.
func (ts *Tickets) due() (map[time.Duration][]int64, bool) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	now, due := time.Now(), make(map[time.Duration][]int64)
	for id, t := range ts.byID {
		if t.wake == nil && now.Sub(t.end) > sqlstore.Retention {
			ts.removeLocked(id)
			continue
		}
		wanted := t.wake != nil || t.end.Sub(now) >= t.ttl
		if wanted && t.stored && !t.retired {
			due[t.ttl] = append(due[t.ttl], id)
		}
	}
	ts.running = len(ts.byID) > 0
	return due, ts.running
}

// refresh extends tickets. If any is missing, their waiters enqueue them again.
func (ts *Tickets) refresh(ids []int64, ttl time.Duration) {
	found := 0
	err := ts.sender.Background(func(ctx context.Context) (err error) {
		found, err = ts.backend.Refresh(ctx, ids, ttl)
		return err
	})
	if err != nil || found == len(ids) {
		return
	}
	ts.mu.Lock()
	defer ts.mu.Unlock()
	ids = slices.DeleteFunc(ids, func(id int64) bool { return ts.byID[id] == nil || ts.byID[id].retired })
	if found >= len(ids) { // This client has deleted the others.
		return
	}
	for _, id := range ids {
		if wake := ts.byID[id].wake; wake != nil {
			wake()
		}
	}
}

func (ts *Tickets) Enqueue(ctx context.Context, t sqlstore.Ticket, notAfter time.Time) error {
	err := ts.enqueues.Do(ctx, &send.Call{Op: sqlstore.Op{NotAfter: notAfter, Extra: &t}})
	ts.recordEnqueue(t.ID, notAfter, err)
	if err != nil {
		ts.Retire(t.ID)
	}
	return err
}

func (ts *Tickets) enqueueBatch(ctx context.Context, ops []*sqlstore.Op) error {
	var tickets []sqlstore.Ticket
	seen := make(map[int64]bool)
	for _, op := range ops {
		if t := *op.Extra.(*sqlstore.Ticket); !seen[t.ID] {
			tickets, seen[t.ID] = append(tickets, t), true
		}
	}
	return ts.sender.WithQueue(ctx, func() error { return ts.backend.Enqueue(ctx, ts.sender.Client, tickets) })
}

// Dequeue deletes a retired ticket, and returns the name of its lock.
func (ts *Tickets) Dequeue(ctx context.Context, id int64) (name string, _ error) {
	sent := time.Now()
	if err := ts.dequeues.Do(ctx, &send.Call{Op: sqlstore.Op{Extra: &sqlstore.Ticket{ID: id}}}); err != nil {
		return "", err
	}
	return ts.recordDequeue(id, sent), nil
}

func (ts *Tickets) dequeueBatch(ctx context.Context, ops []*sqlstore.Op) error {
	ids := make([]int64, len(ops))
	for i, op := range ops {
		ids[i] = op.Extra.(*sqlstore.Ticket).ID
	}
	return sqlstore.IgnoreNoTable(ts.sender.WithTables(ctx, send.CreateNothing, func() error { return ts.backend.Dequeue(ctx, ids) }))
}
