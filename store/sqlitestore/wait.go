package sqlitestore

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

// seen is the value of Busy.Seen.
type seen struct {
	odb      *openDB
	at       int64     // instant of the Try
	owner    string    // of the hold or cover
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

// Wait implements driver.Store.
func (s *Store) Wait(ctx context.Context, r driver.Request, b *driver.Busy) error {
	storeutil.Await(ctx, func(wake func()) func() { return s.Watch(r, b, wake) })
	if s.isClosed() {
		return driver.ErrClosed
	}
	return ctx.Err()
}

// Watch implements driver.Watcher.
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
	if b.Position == 0 { // Only tickets are notified. An owner whose share was revoked gets none.
		delay := pollInterval
		if b.Left > 0 {
			delay = min(delay, b.Left)
		}
		t := time.AfterFunc(delay, wake)
		return func() { t.Stop() }
	}
	w := newWaiter(r, b, wake)
	last.odb.waits.add(w, last, b.Left)
	return func() { last.odb.waits.remove(w) }
}
