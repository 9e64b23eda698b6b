package queue

import (
	"math/rand/v2"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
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

// maxStagger limits the stagger after an expiry, because all earlier tickets may have failed.
const maxStagger = 300 * time.Millisecond

// expiryDelay returns when to try for a lock whose hold, or first ticket, has the given time left.
func expiryDelay(left time.Duration, position int) time.Duration {
	if left < 0 { // the hold has no TTL
		return task.Jitter(pollUnpublished) + stagger(position)
	}
	return min(left, task.Jitter(pollFallback)) + rand.N(expiryJitter) + min(stagger(position), maxStagger)
}

// delayAt returns when t should try for a held lock unless a message arrives. While the first
// ticket lives, the next refresh comes sooner for all but the first few.
func (t *ticket) delayAt(p place) time.Duration {
	left := max(p.holdLeft, p.ticketLeft)
	// A shared kind may wait only for the first ticket. One acquire after its expiry tells.
	if (t.kind == driver.Read || t.kind == driver.Permit) && t.tried.Before(time.Now().Add(p.ticketLeft)) && p.position > 1 {
		left = max(p.ticketLeft, 0)
	}
	return min(expiryDelay(left, p.position), expiryDelay(p.holdLeft, 1)+stagger(p.position))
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
	case o.Ticket > 0 && o.Ticket < 2*refreshInterval: // a refresh finds a later expiry
		return expiryDelay(o.Ticket, b.Position-1)
	case o.Redisson && t.kind == driver.Read && b.Kind == driver.Write && b.Position == 1:
		return task.Jitter(pollUnsubscribed) // Redisson does not publish a downgrade
	}
	return 0
}
