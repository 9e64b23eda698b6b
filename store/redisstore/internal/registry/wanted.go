package registry

import (
	"maps"
	"slices"
)

// maxWanted limits clientRecord.Wanted.
const maxWanted = 1000

// AddWaiters adjusts the number of calls that are waiting for the named lock.
func (r *Registry) AddWaiters(name string, delta int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.waiters[name] += delta; r.waiters[name] == 0 {
		delete(r.waiters, name)
	}
	if delta > 0 {
		r.activate()
	}
}

// hasNewWait reports whether the record lacks an awaited lock. The end of a wait needs no write,
// because readers look each name up. The caller must hold r.mu.
func (r *Registry) hasNewWait() bool {
	if len(r.wanted) >= maxWanted {
		return false
	}
	for name := range r.waiters {
		if !r.wanted[name] {
			return true
		}
	}
	return false
}

// takeWanted returns the awaited locks, and marks them as written. The caller must hold r.mu.
func (r *Registry) takeWanted() []string {
	r.wanted = make(map[string]bool)
	for name := range r.waiters {
		if r.wanted[name] = true; len(r.wanted) == maxWanted {
			break
		}
	}
	return slices.Collect(maps.Keys(r.wanted))
}
