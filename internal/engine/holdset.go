package engine

import (
	"maps"
	"slices"
	"sync"
)

// holdSet is the set of holds that are neither released nor past their deadline.
type holdSet struct {
	size counter

	mu  sync.Mutex       // guards all
	all map[string]*hold // by owner ID
}

func (s *holdSet) add(h *hold) {
	s.size.add(1)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all[h.record.Owner] = h
}

func (s *holdSet) remove(h *hold) {
	s.mu.Lock()
	_, ok := s.all[h.record.Owner]
	delete(s.all, h.record.Owner)
	s.mu.Unlock()
	if ok {
		s.size.add(-1)
	}
}

func (s *holdSet) list() []*hold {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.all))
}

func (s *holdSet) find(name, owner string) *hold {
	s.mu.Lock()
	defer s.mu.Unlock()
	if h := s.all[owner]; h != nil && h.record.Name == name {
		return h
	}
	return nil
}
