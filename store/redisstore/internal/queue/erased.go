package queue

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
)

// counterLife is a time for which a token counter certainly outlasts its hold; see counter.lua.
const counterLife = 25 * time.Second

// LastSeen is the last state of a lock that a waiter saw, in an acquire or a refresh.
type LastSeen struct {
	Token  int64     // the lock's counter
	holder string    // "" unless the lock had a hold of Holdfast
	until  time.Time // that hold does not expire earlier
}

func newLastSeen(token int64, holder string, until time.Time) LastSeen {
	if keyspace.ClientID(holder) == "" {
		return LastSeen{Token: token}
	}
	return LastSeen{token, holder, until}
}

// lastSeenIn returns the state in the reply to an acquire that was sent at the given time.
func lastSeenIn(b *driver.Busy, sent time.Time) LastSeen {
	if b.Reserved {
		return LastSeen{Token: b.Token}
	}
	return newLastSeen(b.Token, b.Owner, sent.Add(b.Left))
}

// NeededTrace returns the lowest trace that admits the waiter after a loss of data. If the hold
// with the latest token had already ended, its release says nothing about the next holder.
func (s LastSeen) NeededTrace() int64 {
	if s.holder == "" && s.Token > 0 {
		return s.Token + 1
	}
	return s.Token
}

// HolderAt returns the holder, or "" if it may have expired by the given time.
func (s LastSeen) HolderAt(t time.Time) string {
	if clock.CertainlyBefore(t, s.until) {
		return s.holder
	}
	return ""
}

// LastSeen returns the last state that a waiter saw. Its request must have After set.
func (c *Client) LastSeen(r driver.Request) LastSeen {
	c.mu.Lock()
	defer c.mu.Unlock()
	if t := c.tickets[r.Owner]; t != nil && t.waited {
		return t.seen
	}
	return lastSeenIn(r.After, time.Time{})
}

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

// WasGrantedMutex reports whether a release has handed a mutex to the owner since its latest Busy,
// and that reservation cannot have expired yet.
func (c *Client) WasGrantedMutex(owner string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.tickets[owner]
	if t == nil || !t.granted || t.kind != driver.Mutex {
		return false
	}
	return clock.CertainlyBefore(time.Now(), t.answered.Add(t.life))
}
