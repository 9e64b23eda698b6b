// Package announce keeps a note in the store for each owner that waits without a ticket, so that
// operators see it. Exclusion does not depend on the notes, and a short wait costs no request.
package announce

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/internal/task"
)

const (
	// noteTTL is how long a note lasts after a write, and so how long a dead waiter still counts.
	noteTTL = 10 * time.Second

	tick            = time.Second
	minAge          = tick / 2
	refreshInterval = 4 * time.Second // lets a note outlast one failed refresh
	closeGrace      = 250 * time.Millisecond
)

// A Wait is an owner that waits for a lock.
type Wait struct {
	Name, Owner string
	Since       time.Time
}

// A WriteFunc is the store's side of a Set, which makes one call at a time. It makes the notes of
// the waits last for ttl, or deletes them if that is 0. It reports no errors: the next refresh
// repeats a write, and a note that was not deleted expires.
type WriteFunc func(waits []Wait, ttl time.Duration)

// A Set has the waits of one client. Its mutex is acquired before that of task.Group.
type Set struct {
	tasks   *task.Group
	write   WriteFunc
	sending chan struct{} // semaphore that keeps a deletion from overtaking a write; acquired before mu

	mu        sync.Mutex     // guards the fields below
	waits     map[*Wait]bool // true once the store may have its note
	ended     []Wait         // their notes are to be deleted
	deleted   chan struct{}  // closed after the latest deletion; may be nil
	scheduled bool
	refreshed time.Time
}

// NewSet returns an empty Set, whose requests run in tasks.
func NewSet(tasks *task.Group, write WriteFunc) *Set {
	return &Set{tasks: tasks, write: write, sending: make(chan struct{}, 1), waits: make(map[*Wait]bool)}
}

// Begin announces w until end is called. Neither blocks.
func (s *Set) Begin(w Wait) (end func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.waits[&w] = false
	s.scheduleLocked()
	return func() { s.end(&w) }
}

func (s *Set) end(w *Wait) {
	s.mu.Lock()
	defer s.mu.Unlock()
	written := s.waits[w]
	if delete(s.waits, w); !written {
		return
	}
	if s.ended = append(s.ended, *w); len(s.ended) == 1 {
		done := make(chan struct{})
		if s.tasks.Go(func() { s.deleteEnded(done) }) {
			s.deleted = done
		}
	}
}

func (s *Set) deleteEnded(done chan<- struct{}) {
	defer close(done)
	s.sending <- struct{}{}
	defer func() { <-s.sending }()
	s.mu.Lock()
	ended := s.ended
	s.ended = nil
	s.mu.Unlock()
	s.write(ended, 0)
}

func (s *Set) scheduleLocked() {
	if !s.scheduled && len(s.waits) > 0 {
		s.scheduled = true
		time.AfterFunc(tick, func() { s.tasks.Go(s.writeDue) })
	}
}

func (s *Set) writeDue() {
	s.sending <- struct{}{}
	defer func() { <-s.sending }()
	if due := s.due(); len(due) > 0 {
		s.write(due, noteTTL)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.scheduled = false
	s.scheduleLocked()
}

// due returns the waits to write. All are refreshed together, so that they share requests.
func (s *Set) due() (due []Wait) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	refresh := now.Sub(s.refreshed) >= refreshInterval
	if refresh {
		s.refreshed = now
	}
	for w, written := range s.waits {
		isNew := !written && now.Sub(w.Since) >= minAge
		if isNew || written && refresh {
			due, s.waits[w] = append(due, *w), true
		}
	}
	return due
}

// Finish gives the deletions in flight a short time, before the store closes.
func (s *Set) Finish(ctx context.Context) {
	s.mu.Lock()
	deleted := s.deleted
	s.mu.Unlock()
	task.AwaitBriefly(ctx, deleted, closeGrace)
}
