package kvstore

import (
	"time"

	"github.com/holdfast-go/holdfast/store/kvstore/internal/state"
)

const (
	// driftDivisor allows for a server's clock that runs 1% faster than ours.
	driftDivisor = 100

	// maxReadingAge limits that allowance, by which a dead client's hold lasts longer.
	maxReadingAge = time.Minute
)

// A reading is a time that the server's clock showed during a request.
type reading struct {
	server         state.Time
	lag            time.Duration // the most by which server was behind
	sent, received time.Time     // on Store.clock, which counts a suspend
}

// lag returns the most by which the time in an item is behind the server's clock.
func (s *Store) lag(item Item) time.Duration {
	if item.Version == "" {
		return s.resolution + s.absentLag
	}
	return s.resolution
}

// now returns the present time, as far as r tells it.
func (s *Store) now(r reading) state.Now {
	local := time.Now()
	now := s.clock.Now()
	elapsed := now.Sub(r.sent)
	n := state.Now{Local: local, Earliest: r.server, Latest: r.server.Add(r.lag + elapsed + elapsed/driftDivisor)}
	n.Distrusted = s.options.ObservedExpiry
	if wall := state.TimeOf(local); r.server.Add(now.Sub(r.received)) <= wall.Add(s.lead) && wall <= n.Latest {
		n.Rough = wall
	}
	return n
}
