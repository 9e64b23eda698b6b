package memstore

import (
	"container/heap"
	"time"
)

// holdSet is the holds of one lock: any number of readers or of permit holders, or one
// hold of another kind. Its zero value is empty.
type holdSet struct {
	byExpiry expiryHeap
	byOwner  map[string]*hold // nil until there are two holds, which a mutex never has
	permits  int              // the sum over all holds
}

// first returns the hold that expires first, or nil.
func (s *holdSet) first() *hold {
	if len(s.byExpiry) == 0 {
		return nil
	}
	return s.byExpiry[0]
}

// find returns owner's hold, which may be a tombstone, or nil.
func (s *holdSet) find(owner string) *hold {
	if h := s.first(); h != nil && h.owner == owner {
		return h
	}
	return s.byOwner[owner]
}

func (s *holdSet) add(h *hold) {
	if other := s.first(); other != nil {
		if s.byOwner == nil {
			s.byOwner = map[string]*hold{other.owner: other}
		}
		s.byOwner[h.owner] = h
	}
	heap.Push(&s.byExpiry, h)
	s.permits += h.permits
}

func (s *holdSet) remove(h *hold) {
	heap.Remove(&s.byExpiry, h.index)
	delete(s.byOwner, h.owner)
	s.permits -= h.permits
	if len(s.byExpiry) == 0 {
		s.byOwner = nil
	}
}

func (s *holdSet) setExpiry(h *hold, t time.Time) {
	h.expires = t
	heap.Fix(&s.byExpiry, h.index)
}

// extend makes h last for at least ttl from now.
func (s *holdSet) extend(h *hold, now time.Time, ttl time.Duration) {
	if t := now.Add(ttl); t.After(h.expires) {
		s.setExpiry(h, t)
	}
}

// expiryHeap implements heap.Interface.
type expiryHeap []*hold

func (e expiryHeap) Len() int           { return len(e) }
func (e expiryHeap) Less(i, j int) bool { return e[i].expires.Before(e[j].expires) }

func (e expiryHeap) Swap(i, j int) {
	e[i], e[j] = e[j], e[i]
	e[i].index, e[j].index = i, j
}

func (e *expiryHeap) Push(x any) {
	h := x.(*hold)
	h.index = len(*e)
	*e = append(*e, h)
}

func (e *expiryHeap) Pop() any {
	last := len(*e) - 1
	h := (*e)[last]
	(*e)[last], *e = nil, (*e)[:last]
	return h
}
