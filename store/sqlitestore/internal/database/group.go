package database

import (
	"container/list"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/bootclock"
)

const (
	// groupTime is how long a transaction takes in further writes.
	groupTime = time.Millisecond
	// Other processes poll for the write lock, so they need the gaps between transactions
	// that a group removes. The pause after a group lasts 1/pauseDivisor of its time.
	pauseDivisor = 8
	// minPause is about the shortest time for which a thread can sleep.
	minPause = 50 * time.Microsecond
)

// errJoined ends the wait of a write that has run in another caller's transaction.
var errJoined = errors.New("the write has joined a group")

// A member is a write that waits for the connection, or for the caller that has it to run the write.
type member struct {
	ctx   context.Context
	fn    func(*Queries) error
	place *list.Element // nil once the write has joined a group; guarded by memberQueue.mu
	ended chan struct{} // closed when the transaction that ran fn has ended
	outcome
}

// An outcome says how a group's transaction ended.
type outcome struct {
	err    error
	undone bool // err may be another write's, and nothing was committed
}

// WriteGrouped is like WriteAs, but concurrent calls may share a transaction. If that
// fails, each repeats its write alone. Therefore fn may run twice and on another goroutine,
// and must have no effects beyond the database and the results that it overwrites.
func (d *DB) WriteGrouped(ctx context.Context, p Priority, fn func(*Queries) error) error {
	if o := d.joinOrLead(ctx, p, fn); !o.undone {
		return o.err
	}
	return d.WriteAs(ctx, p, fn)
}

func (d *DB) joinOrLead(ctx context.Context, p Priority, fn func(*Queries) error) outcome {
	m := &member{ctx: ctx, fn: fn, ended: make(chan struct{})}
	d.pending.add(m)
	err := d.lockConn(ctx, d.done, m.ended)
	if err == nil {
		defer d.unlockConn()
	}
	switch {
	case !d.pending.remove(m):
		<-m.ended // even if ctx is done: the write has begun, and its caller must know the result
		return m.outcome
	case err != nil:
		return outcome{err: err}
	case ctx.Err() != nil: // lockConn may have found the connection free too
		return outcome{err: Interrupted(d.path, "waiting for the database", ctx.Err())}
	}
	return d.lead(ctx, p, fn)
}

// lead runs fn and then pending writes in one transaction. They join only once it has the
// write lock, and can be canceled until then. The caller must have the connection.
func (d *DB) lead(ctx context.Context, p Priority, fn func(*Queries) error) (o outcome) {
	if pause := time.Until(d.pauseEnd); pause >= minPause {
		bootclock.SleepThread(pause)
	}
	var group []*member
	var took time.Duration
	o.err = d.transact(ctx, d.done, p, func(q *Queries) error {
		start := time.Now()
		err := fn(q)
		for err == nil {
			if took = time.Since(start); took >= d.groupTime {
				break
			}
			m := d.pending.take()
			if m == nil {
				break
			}
			group = append(group, m)
			err = m.fn(q)
		}
		return err
	})
	if len(group) == 0 {
		return o
	}
	d.pauseEnd = time.Now().Add(min(took, groupTime) / pauseDivisor)
	o.undone = o.err != nil && !errors.Is(o.err, driver.ErrUnknown)
	for _, m := range group {
		m.outcome = o
		close(m.ended)
	}
	return o
}

// A memberQueue holds the writes that have not begun, in order of arrival.
type memberQueue struct {
	mu      sync.Mutex // guards members
	members list.List
}

func (q *memberQueue) add(m *member) {
	q.mu.Lock()
	defer q.mu.Unlock()
	m.place = q.members.PushBack(m)
}

// remove withdraws m, or returns false if take has returned it.
func (q *memberQueue) remove(m *member) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if m.place == nil {
		return false
	}
	q.members.Remove(m.place)
	return true
}

// take removes and returns the first write that has not been canceled, or nil.
func (q *memberQueue) take() *member {
	q.mu.Lock()
	defer q.mu.Unlock()
	for e := q.members.Front(); e != nil; e = q.members.Front() {
		if m := q.members.Remove(e).(*member); m.ctx.Err() == nil {
			m.place = nil
			return m
		}
	}
	return nil
}
