package zkstore

import (
	"errors"

	"github.com/holdfast-go/holdfast/store/zkstore/internal/zkconn"
)

// maxSessionBytes limits the total length of a session's ephemeral paths. ZooKeeper ends
// a session with one transaction that lists them all. If that is too large for
// jute.maxbuffer, the servers cannot read their own log, and no longer start. Further
// tickets therefore go to another Store, with its own session.
const maxSessionBytes = zkconn.MaxRequest * 7 / 8

var errSessionFull = errors.New("the session has too many nodes")

// size returns what an entry adds to that transaction: its paths, each with its length.
func (e *entry) size() int {
	common := 4 + len(e.dir) + len("/"+nodePrefix) + len(e.owner) + digits
	if e.permits > 0 {
		return e.permits * (common + len("/"+permitsNode+"-1000of10000"+permitSuffix))
	}
	return 2 * (common + len(readTwinSuffix))
}

// overflow returns the Store for the tickets that s has no room for.
func (s *Store) overflow() *Store {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tasks.Stopped() {
		return s // its calls return ErrClosed
	}
	if s.next.Load() == nil {
		next := newStore(s.config)
		next.Attach(s.info, s.notify)
		s.next.Store(next)
	}
	return s.next.Load()
}

// storeOf returns the Store that has the owner's entry, or s if there is none.
func (s *Store) storeOf(name, owner string) *Store {
	for next := s.next.Load(); next != nil; next = next.next.Load() {
		if next.find(name, owner) != nil {
			return next
		}
	}
	return s
}
