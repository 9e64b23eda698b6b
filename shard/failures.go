package shard

import (
	"sync"
	"time"
)

// maxBackoff is in intervals.
const maxBackoff = 8

// A streak is the failures of one shard on this worker since its last success.
type streak struct {
	count   int
	retryAt time.Time
}

// failures has the streaks of a worker's shards. It is safe for concurrent use.
type failures struct {
	mu      sync.Mutex
	byShard map[int]streak
}

// add records a failure. The backoff starts at one interval, and doubles up to maxBackoff.
func (f *failures) add(shard int, interval time.Duration) (count int, backoff time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	count = f.byShard[shard].count + 1
	backoff = interval * time.Duration(min(1<<min(count-1, maxBackoff), maxBackoff))
	f.byShard[shard] = streak{count, time.Now().Add(backoff)}
	return count, backoff
}

func (f *failures) of(shard int) streak {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.byShard[shard]
}

// dueSince reports whether a backoff has ended since t.
func (f *failures) dueSince(t time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, s := range f.byShard {
		if s.retryAt.After(t) && !s.retryAt.After(time.Now()) {
			return true
		}
	}
	return false
}

func (f *failures) forget(shard int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.byShard, shard)
}
