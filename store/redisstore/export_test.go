package redisstore

import (
	"context"
	"os"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
)

// Connect returns what Open makes of a URL, for tests that speak to the store
// itself.
func Connect(url string) (redis.UniversalClient, *Options, error) {
	set, err := parse(url, os.Getenv)
	if err != nil {
		return nil, nil, err
	}
	return set.client(set.options.Client.Timeout), &set.options, nil
}

// OpenStore is Open for tests that want the store as well.
func OpenStore(ctx context.Context, url string, o holdfast.Options) (*holdfast.Client, *Store, error) {
	set, err := parse(url, os.Getenv)
	if err != nil {
		return nil, nil, err
	}
	opts := set.options
	opts.Client = o
	s, err := set.store(opts)
	if err != nil {
		return nil, nil, err
	}
	c, err := s.open(ctx)
	return c, s, err
}

// DueRecord lets the next request for a lock carry the client's record.
func DueRecord(s *Store) {
	s.presence.mu.Lock()
	defer s.presence.mu.Unlock()
	s.presence.written = time.Time{}
}

// LaneCount is how many requests of a client that many goroutines make are under
// way at once.
const LaneCount = laneCount

// Waiting returns how many calls wait for a lane.
func Waiting(s *Store) int {
	l := s.nodes.only.lanes
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.waiting)
}

// FailToSave makes the server's latest snapshot a failure.
var FailToSave = failToSave

// KeepBusy lets the server run a script that never ends.
var KeepBusy = keepBusy

// LetPass makes all that a store knows of the nodes of its cluster older.
func LetPass(s *Store, d time.Duration) {
	s.nodes.mu.Lock()
	defer s.nodes.mu.Unlock()
	for _, n := range s.nodes.known {
		if r := n.reign.Load(); r != nil {
			older := *r
			older.since = older.since.Add(-d)
			n.reign.Store(&older)
		}
	}
}

// PausePresence keeps the store from starting the goroutine that lists its holds and
// subscribes to revocations, whose requests depend on how long a lock is held. Call it
// before the first lock.
func PausePresence(s *Store) {
	s.presence.mu.Lock()
	defer s.presence.mu.Unlock()
	s.presence.awake = true
}

// AgeLastReply makes the last reply of the store's only server seem d older.
func AgeLastReply(s *Store, d time.Duration) {
	c := &s.nodes.only.clock
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sure = c.sure.Add(-d)
}

// Demote makes the server a replica of a dead master.
var Demote = orphan
