package queue

import (
	"math/rand/v2"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/task"
)

// Poll intervals of a waiter.
const (
	// pollUnpublished applies if the holder may release without publishing.
	pollUnpublished = 100 * time.Millisecond
	// pollContended applies while such holders pass the lock among themselves. A poll
	// succeeds only if it falls between two of them.
	pollContended = 20 * time.Millisecond
	// pollUnsubscribed applies while the subscription is down or may be on another shard.
	pollUnsubscribed = 500 * time.Millisecond
	// pollFallback always applies, because deleting a key publishes no message.
	pollFallback = time.Minute
)

// Random delays that keep waiters from retrying at the same time.
const (
	expiryJitter    = 10 * time.Millisecond
	reconnectJitter = 100 * time.Millisecond // a restored connection wakes all waiters
)

// stagger returns how much later a ticket checks the lock than the first one. It only has
// to act if those before it have failed.
func stagger(position int) time.Duration {
	return time.Duration(max(position-1, 0)) * 100 * time.Millisecond
}

// expiryDelay returns when to try for a lock whose hold has the given time left.
func expiryDelay(left time.Duration, position int) time.Duration {
	if left < 0 { // the hold has no TTL
		return task.Jitter(pollUnpublished) + stagger(position)
	}
	return min(left, task.Jitter(pollFallback)) + rand.N(expiryJitter) + stagger(position)
}

// pollInterval returns how often a subscribed waiter polls, or 0 if it need not. previous
// is the holder that the client found before b.
func (c *Client) pollInterval(b *driver.Busy, previous string) time.Duration {
	switch {
	case b.Position > 0 && !c.countable(): // the lock stays free until the first ticket polls
		return min(pollUnpublished+stagger(b.Position)/4, pollUnsubscribed)
	case c.config.PeersMayPoll && b.Kind == driver.Mutex, b.Kind != driver.Mutex && b.Position == 0: // other kinds may notify only tickets
		return unpublishedInterval(b.Owner, previous) + stagger(b.Position)
	case c.config.Transport.MayMissMessages():
		return pollUnsubscribed
	}
	return 0
}

// unpublishedInterval returns how often to poll a lock whose release may not be published.
func unpublishedInterval(holder, previous string) time.Duration {
	if previous == "" || previous == holder || keyspace.ClientID(holder) != "" {
		return pollUnpublished
	}
	return pollContended
}

// recheckDelay returns when a waiter for a shared kind must try again although no message has
// arrived, or 0. The first one that succeeds calls the others.
func (t *ticket) recheckDelay(b *driver.Busy) time.Duration {
	switch o := t.obstacle; {
	case o.Ticket > 0 && o.Ticket < t.life/2: // collect finds a later expiry
		return o.Ticket + rand.N(expiryJitter) + stagger(b.Position-1)
	case o.Redisson && t.kind == driver.Read && b.Kind == driver.Write && b.Position == 1:
		return task.Jitter(pollUnsubscribed) // Redisson does not publish a downgrade
	}
	return 0
}
