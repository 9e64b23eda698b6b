package transport

import (
	"sync"
	"time"
)

// verifiedFor is how long a verified reply shows that the server is still the same
// master. A failover followed by a failback takes longer.
const verifiedFor = 3 * time.Second

// A ServerClock estimates a server's time, in Unix microseconds, from its latest reply.
// Replies take time to arrive, so the estimate is never ahead of the server as long as
// both clocks run at the same rate.
type ServerClock struct {
	mu         sync.Mutex // guards the fields below
	micros     int64      // the server's time in the latest reply
	receivedAt time.Time
	verifiedAt time.Time
}

// Update records the time in a reply that has just arrived.
func (c *ServerClock) Update(micros int64) {
	now := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.micros, c.receivedAt = micros, now
}

// UpdateVerified is like Update for a reply that also proves the server's identity,
// such as the reply to a pinned script.
func (c *ServerClock) UpdateVerified(micros int64) {
	now := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.micros, c.receivedAt, c.verifiedAt = micros, now, now
}

func (c *ServerClock) markVerified() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.verifiedAt = time.Now()
}

// RecentlyVerified reports whether the last verified reply is so recent that the server
// cannot have been demoted and promoted again since.
func (c *ServerClock) RecentlyVerified() bool { return c.verifiedWithin(verifiedFor) }

func (c *ServerClock) verifiedWithin(d time.Duration) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Since(c.verifiedAt) < d
}

// Now returns the server's current time.
func (c *ServerClock) Now() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.micros + time.Since(c.receivedAt).Microseconds()
}

// At converts a local time to the server's time.
func (c *ServerClock) At(t time.Time) int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.micros + t.Sub(c.receivedAt).Microseconds()
}

// Local converts the server's time to a local time.
func (c *ServerClock) Local(micros int64) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.receivedAt.Add(time.Duration(micros-c.micros) * time.Microsecond)
}

func (c *ServerClock) isKnown() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !c.receivedAt.IsZero()
}
