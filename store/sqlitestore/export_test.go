//go:build linux || darwin || freebsd

package sqlitestore

import "time"

// NeverLook leaves s to what wakes it, so that a test shows that something does.
func (s *Store) NeverLook() { s.looks = looks{first: time.Hour, later: time.Hour} }

// WatchesHolder reports whether a waiter of s watches a holder's liveness file.
// A death before that is found only by polling, which NeverLook disables.
func (s *Store) WatchesHolder() bool {
	h := s.current.Load().hub
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, listeners := range h.listeners {
		for l := range listeners {
			if l.client != "" {
				return true
			}
		}
	}
	return false
}

// WhileBlocked calls f while s cannot use its database.
func (s *Store) WhileBlocked(f func() error) error {
	db := s.current.Load().db
	db.turn <- struct{}{}
	defer db.leave()
	return f()
}
