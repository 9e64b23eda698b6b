package memstore

import "time"

const (
	// idleRetention is how long a name is kept after its last hold ends.
	idleRetention = time.Minute
	// minSweep is the minimum number of names that triggers a sweep.
	minSweep = 64
)

// lookup returns the state of name. For an unknown name it returns an empty lock
// without storing it.
func (s *Server) lookup(name string, now time.Time) *lock {
	l := s.locks[name]
	if l == nil {
		return &lock{}
	}
	s.settle(l, now)
	return l
}

// lookupOrCreate is like lookup, but stores a new lock for an unknown name.
func (s *Server) lookupOrCreate(name string, now time.Time) *lock {
	if s.locks[name] == nil {
		s.sweep(now)
		s.lastVersion++
		s.locks[name] = &lock{token: s.purgedToken, lastUsed: now, version: s.lastVersion}
	}
	return s.lookup(name, now)
}

// sweep purges names that have been free for idleRetention. They have no waiters,
// because the end of the last hold woke them all. A purged name restarts above every
// purged token. Sweeping only when the number of names has doubled keeps the amortized
// cost constant.
func (s *Server) sweep(now time.Time) {
	if len(s.locks) < s.sweepAt {
		return
	}
	for name, l := range s.locks {
		s.settle(l, now)
		if l.holds.first() == nil && now.Sub(l.lastUsed) >= idleRetention {
			s.purgedToken = max(s.purgedToken, l.token)
			delete(s.locks, name)
		}
	}
	s.sweepAt = max(minSweep, 2*len(s.locks))
}

// wake notifies l's waiters that have no ticket, including those that are between Try
// and Watch.
func (s *Server) wake(l *lock) {
	s.lastVersion++
	l.version = s.lastVersion
	l.watchers.wake()
}
