package engine

import (
	"maps"
	"slices"
	"sync"
)

// holdSet is the set of holds that are neither released nor past their deadline.
type holdSet struct {
	size counter

	mu  sync.Mutex // guards all
	all map[*hold]struct{}
}

func (s *holdSet) add(h *hold) {
	s.size.add(1)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all[h] = struct{}{}
}

func (s *holdSet) remove(h *hold) {
	s.mu.Lock()
	_, ok := s.all[h]
	delete(s.all, h)
	s.mu.Unlock()
	if ok {
		s.size.add(-1)
	}
}

func (s *holdSet) list() []*hold {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Keys(s.all))
}

func (s *holdSet) find(name, owner string) *hold {
	s.mu.Lock()
	defer s.mu.Unlock()
	for h := range s.all {
		if h.record.Name == name && h.record.Owner == owner {
			return h
		}
	}
	return nil
}
