package queue

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
)

// counterLife is a time for which a token counter certainly outlasts its hold; see counter.lua.
const counterLife = 25 * time.Second

// ExpectsKeys reports whether the lock for which r has waited must still have a key, unless the
// server has lost data. The queue lasts as long as a ticket, and only Holdfast's holds have a counter.
func (c *Client) ExpectsKeys(r driver.Request, countersLast bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.tickets[r.Owner]
	if t == nil {
		return false
	}
	age := time.Since(t.answered)
	return t.queued && age < minLife || countersLast && keyspace.ClientID(r.After.Owner) != "" && age < counterLife+min(r.After.Left, counterLife)
}

// LongestHold returns the most time that any hold had left while the owner waited.
func (c *Client) LongestHold(owner string) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if t := c.tickets[owner]; t != nil {
		return t.longest
	}
	return 0
}

// WasGrantedMutex reports whether a release has handed a mutex to the owner since its latest Busy.
func (c *Client) WasGrantedMutex(owner string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.tickets[owner]
	return t != nil && t.granted && t.kind == driver.Mutex
}
