package cron

import (
	"math/rand/v2"
	"sync"
	"time"
)

const minSpread, maxSpread = 250 * time.Millisecond, 3 * time.Second

// A spread delays each tick at random, so that one replica records its attempt before the others
// look. It grows while they still race. Otherwise slow starts would make every replica start a
// process for every tick, and that would make the starts slower yet.
type spread struct {
	mu    sync.Mutex
	limit time.Duration
}

func (s *spread) delay(gap time.Duration) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return rand.N(max(min(s.limit, gap/3), minSpread))
}

// record is told whether an attempt has started its job.
func (s *spread) record(started bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if started {
		s.limit -= s.limit / 8
	} else {
		s.limit = min(max(s.limit, minSpread)*5/4, maxSpread)
	}
}
