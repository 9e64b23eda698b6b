package kvstore

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// A cell is what this client knows about one record, and the calls that use it.
type cell struct {
	store *Store
	cellID
	key string

	users    int // guarded by cellTable.mu, as is lastUsed
	lastUsed time.Time

	patient atomic.Int32 // the patient renewals in flight

	writing  chan struct{} // a semaphore, held during a round
	trying   chan struct{} // a semaphore; see submit
	overflow chan struct{} // a semaphore; see waitForRoom

	mu       sync.Mutex // guards the fields below
	latest   *snapshot  // nil before the first reply
	changed  chan struct{}
	reading  reading       // the latest one
	latency  time.Duration // of the latest request
	usual    time.Duration // the lesser of the latest two, which one stall does not raise
	polled   time.Time     // when a request was last sent or answered
	moved    time.Time     // when the lock was last seen to change hands or to await another waiter, or the value to change
	replyDue time.Time     // see expectReply
	outdated bool          // a write has failed since latest arrived
	shared   bool          // another client wrote the record before our latest grant
	lastID   string        // of our latest write
	stray    *string       // the version that a write without a reply may still replace

	failedWrites int       // since the last success
	failingSince time.Time // of the first of those
	longestQueue int       // the most tickets seen since the last successful write
	ticketsFrom  time.Time // see postponeTickets
	load         load

	pending []*attempt

	waiting map[string]int // the calls in follow, by owner
	watch   watch
}

type cellID struct {
	space Space
	name  string
}

// A cellTable has the cells that are in use or were used lately.
type cellTable struct {
	mu      sync.Mutex
	cells   map[cellID]*cell
	pruneAt int
}

const minCells = 256

// withCell calls f with the cell of a record and a context that Close cancels.
func withCell[T any](ctx context.Context, s *Store, space Space, name string, f func(context.Context, *cell) (T, error)) (T, error) {
	return whileOpen(ctx, s, func(ctx context.Context) (T, error) {
		c := s.cells.acquire(s, cellID{space, name})
		defer s.cells.release(c)
		return f(ctx, c)
	})
}

func (t *cellTable) acquire(s *Store, id cellID) *cell {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.cells[id]
	if c == nil {
		if len(t.cells) >= t.pruneAt {
			t.pruneLocked()
		}
		c = newCell(s, id)
		t.cells[id] = c
	}
	c.users++
	return c
}

func (t *cellTable) release(c *cell) {
	t.mu.Lock()
	defer t.mu.Unlock()
	c.users--
	c.lastUsed = time.Now()
}

// pruneLocked drops unused cells. It runs whenever the table has doubled.
func (t *cellTable) pruneLocked() {
	kept := map[cellID]*cell{}
	for id, c := range t.cells {
		if c.users > 0 || time.Since(c.lastUsed) < c.retention() {
			kept[id] = c
		}
	}
	t.cells, t.pruneAt = kept, max(minCells, 2*len(kept))
}

// retention returns the time for which c is worth keeping after its last use.
func (c *cell) retention() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stray != nil || c.latest != nil && c.latest.record.InUse() {
		return maxReadingAge
	}
	return time.Second
}

func newCell(s *Store, id cellID) *cell {
	return &cell{
		store: s, cellID: id, key: s.backend.Key(id.space, id.name),
		writing: make(chan struct{}, 1), trying: make(chan struct{}, 1), overflow: make(chan struct{}, 1),
		changed: make(chan struct{}), waiting: map[string]int{},
	}
}
