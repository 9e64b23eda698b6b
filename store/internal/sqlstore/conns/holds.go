package conns

import (
	"sync"
	"time"
)

// A HoldSet tells whether the client holds any lock, and so must keep a connection.
type HoldSet struct {
	mu       sync.Mutex
	expiries map[holdKey]time.Time
}

type holdKey struct{ name, owner string }

func (hs *HoldSet) Record(name, owner string, expiry time.Time) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	hs.expiries[holdKey{name, owner}] = expiry
}

func (hs *HoldSet) Remove(name, owner string) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	delete(hs.expiries, holdKey{name, owner})
}

// Any also forgets the expired holds that it meets. The sweeper calls it regularly.
func (hs *HoldSet) Any() bool {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	now := time.Now()
	for key, expiry := range hs.expiries {
		if now.Before(expiry) {
			return true
		}
		delete(hs.expiries, key)
	}
	return false
}
