package transport

import (
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

const (
	// MinInFlight is the number of lanes for a nearby server. It runs one batch while the
	// client prepares the other, and more lanes would only make the batches smaller.
	MinInFlight = 2
	// MaxInFlight is the number of lanes for a distant server.
	MaxInFlight = 12
	// distant is the round-trip time from which waiting for a lane costs more than a batch saves.
	distant = 300 * time.Microsecond
	// fewCalls is the number of concurrent calls up to which they may use all lanes. More
	// calls are faster in fewer and larger batches.
	fewCalls = 2 * MaxInFlight
	// laneInterval is the part of the round-trip time that one lane then covers, and so
	// about the longest time for which a call waits for one.
	laneInterval = 400 * time.Microsecond
	// minSamples keeps a slow first request, which may have had to connect, from deciding.
	minSamples = 8
	// sparePerLane is how many free connections the server must have for each lane above
	// MinInFlight, because many clients may decide at the same time.
	sparePerLane = 200
)

// An inFlightLimit derives a batcher's number of lanes from the load and the round-trip time.
// That is the time of the fastest request since the last handshake, because load only adds to it.
type inFlightLimit struct {
	mu      sync.Mutex // guards the fields below
	lanes   int
	ceiling int // from the pool
	allowed int // the ceiling, or less if the server is short of connections
	samples int // up to minSamples
	fastest time.Duration
}

// ceilingFor returns the most lanes for each of a client's batchers. Together they leave half
// of the pool to the program. The options are nil if they are unknown.
func ceilingFor(o *redis.Options, batchers int) int {
	if o == nil {
		return MinInFlight
	}
	pool := o.PoolSize
	for _, limit := range []int{o.MaxActiveConns, o.MaxIdleConns} { // beyond the latter, each request would connect anew
		if limit > 0 {
			pool = min(pool, limit)
		}
	}
	return max(MinInFlight, min(MaxInFlight, pool/2)/batchers)
}

// observe records the duration of a successful request and the number of concurrent calls.
// It returns the change in lanes.
func (l *inFlightLimit) observe(d time.Duration, calls int) (change int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.samples == 0 || d < l.fastest {
		l.fastest = d
	}
	if l.samples = min(l.samples+1, minSamples); l.samples < minSamples {
		return 0
	}
	if calls <= fewCalls && l.fastest >= distant {
		return l.setLocked(MaxInFlight)
	}
	return l.setLocked(int(min(l.fastest, time.Second) / laneInterval))
}

// restart discards the samples, and returns the change in lanes. They stay until there are
// enough new samples, unless the server has too few spare connections.
func (l *inFlightLimit) restart(spareConns int) (change int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.samples, l.allowed = 0, min(l.ceiling, MinInFlight+spareConns/sparePerLane)
	return l.setLocked(l.lanes)
}

func (l *inFlightLimit) setLocked(wanted int) (change int) {
	change = max(MinInFlight, min(wanted, l.allowed)) - l.lanes
	l.lanes += change
	return change
}

// adapt adjusts the lanes after a request that was sent at the given time.
func (b *batcher) adapt(sent time.Time, err error) {
	if err == nil {
		b.addLanes(b.limit.observe(time.Since(sent), int(b.calls.Load())))
	} else if redis.IsMaxClientsError(err) {
		b.addLanes(b.limit.restart(0))
	}
}

// addLanes adds n lanes. If n is negative, those in use go as their requests end.
func (b *batcher) addLanes(n int) {
	if n < 0 {
		b.mu.Lock()
		b.free += n
		b.mu.Unlock()
	}
	for range n {
		b.release()
	}
}
