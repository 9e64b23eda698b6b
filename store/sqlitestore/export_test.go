//go:build linux || darwin || freebsd

package sqlitestore

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/filewatch"
)

// DisableRecheck stops periodic checks, so that only a notification wakes a waiter.
func (s *Store) DisableRecheck() {
	s.timing.step, s.timing.later, s.timing.ticket = time.Hour, time.Hour, 10*time.Minute
	s.AwaitCleanup()
}

// AwaitCleanup keeps a busy machine from ending the best-effort writes. It leaves Close a
// part of its own limit.
func (s *Store) AwaitCleanup() { s.timing.cleanup = database.BusyTimeout * 4 / 5 }

// KeepTickets lets the ticket of a lock with a long TTL outlast a stall.
func (s *Store) KeepTickets() { s.timing.ticket = 18 * time.Second }

// KeepOffers makes offers last long enough, however busy the machine is.
func (s *Store) KeepOffers() { s.timing.claim = 30 * time.Second }

// WatchesHolder reports whether a waiter of s has had its first check and relies on
// notifications about the holder.
func (s *Store) WatchesHolder() bool {
	odb := s.current.Load()
	odb.waits.mu.Lock()
	defer odb.waits.mu.Unlock()
	for _, w := range odb.waits.byKey {
		if w.due != never && w.due > odb.clock.Now()+int64(2*s.timing.first) && (len(w.files) > 1 || !filewatch.Supported) {
			return true
		}
	}
	return false
}

// WhileBlocked calls f while s cannot use its database.
func (s *Store) WhileBlocked(f func() error) error {
	return s.current.Load().db.Read(context.Background(), func(*database.Queries) error { return f() })
}

// WhileWriting calls f in a write transaction.
func (s *Store) WhileWriting(f func()) error {
	return s.current.Load().db.Write(context.Background(), func(*database.Queries) error {
		f()
		return nil
	})
}
