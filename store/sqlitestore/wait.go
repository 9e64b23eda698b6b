package sqlitestore

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
)

// seen is the value of Busy.Seen.
type seen struct {
	odb      *openDB
	at       int64 // instant of the Try
	hold     holdVersion
	holder   string    // client ID
	messages [2]uint32 // see waitSet.messageCounts
}

// replaces reports whether b, which may be nil, came from a database that was deleted or replaced.
func (odb *openDB) replaces(b *driver.Busy) bool {
	if b == nil {
		return false
	}
	last, ok := b.Seen.(*seen)
	return ok && last.odb != odb
}

// errChanged means that the lock has changed since the waiter's last Try.
var errChanged = errors.New("lock state changed")

// Wait implements driver.Store.
func (s *Store) Wait(ctx context.Context, r driver.Request, b *driver.Busy) error {
	if ctx.Err() == nil {
		woken, wake := context.WithCancel(ctx)
		stop := s.Watch(r, b, wake)
		<-woken.Done()
		stop()
	}
	if s.isClosed() {
		return driver.ErrClosed
	}
	return ctx.Err()
}

// Watch implements driver.Watcher. For a waiter without a ticket, Watch and stop each
// write to the database.
func (s *Store) Watch(r driver.Request, b *driver.Busy, wake func()) (stop func()) {
	if waitsForRival(b) {
		t := time.AfterFunc(rivalPoll(), wake)
		return func() { t.Stop() }
	}
	last, ok := b.Seen.(*seen)
	if !ok || last.odb != s.current.Load() {
		wake()
		return func() {}
	}
	odb := last.odb
	w := newWaiter(r, b, wake)
	if !w.hasTicket() {
		if err := odb.insertWaiter(w, last.hold); errors.Is(err, errChanged) || errors.Is(err, database.ErrReplaced) {
			wake()
			return func() {}
		} else if err != nil {
			t := time.AfterFunc(pollInterval, wake)
			return func() { t.Stop() }
		}
	}
	odb.waits.add(w, last, b.Left)
	return func() {
		odb.waits.remove(w)
		if !w.hasTicket() {
			odb.deleteWaiter(w)
		}
	}
}

// insertWaiter registers a waiter that has no ticket, or returns errChanged. Freeing the
// lock deletes the row, so no release is missed.
func (odb *openDB) insertWaiter(w *waiter, last holdVersion) error {
	ctx, cancel := context.WithTimeout(context.Background(), odb.store.timing.cleanup)
	defer cancel()
	err := odb.change(ctx, database.Routine, w.name, func(c *change) error {
		if c.hold.version() != last {
			return errChanged
		}
		return c.q.Exec("insert_waiter", w.name, w.owner, odb.liveness.ID)
	})
	if errors.Is(err, database.ErrReplaced) {
		odb.store.discardDB(ctx, odb)
	}
	return err
}

func (odb *openDB) deleteWaiter(w *waiter) {
	ctx, cancel := context.WithTimeout(context.Background(), odb.store.timing.cleanup)
	defer cancel()
	_ = odb.db.WriteCleanup(ctx, func(q *database.Queries) error {
		return q.Exec("delete_waiter", w.name, w.owner)
	})
}
