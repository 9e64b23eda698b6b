//go:build linux || darwin || freebsd

package sqlitestore

import (
	"context"
	"time"
)

// DisableRecheck stops periodic checks, so that only a notification wakes a waiter.
func (s *Store) DisableRecheck() { s.recheck = recheckIntervals{first: time.Hour, later: time.Hour} }

// WatchesHolder reports whether a waiter of s watches a holder's liveness file.
// A death before that is found only by polling, which DisableRecheck disables.
func (s *Store) WatchesHolder() bool {
	n := s.current.Load().notifier
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, listeners := range n.listeners {
		for l := range listeners {
			if l.holderFile != "" {
				return true
			}
		}
	}
	return false
}

// WhileBlocked calls f while s cannot use its database.
func (s *Store) WhileBlocked(f func() error) error {
	db := s.current.Load().db
	db.sem <- struct{}{}
	defer db.unlockConn()
	return f()
}

// WhileWriting calls f in a write transaction.
func (s *Store) WhileWriting(f func()) error {
	return s.current.Load().db.write(context.Background(), func(*queries) error {
		f()
		return nil
	})
}
