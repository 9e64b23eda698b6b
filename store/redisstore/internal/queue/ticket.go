package queue

import (
	"strconv"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/pubsub"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// These times are repeated in ticket.lua.
const (
	// FirstTerm is the longest time for which a ticket lasts without a request, and for which
	// a release grants it the lock unless it has just confirmed its TTL. A waiter that has failed
	// delays the others that long.
	FirstTerm = 5 * time.Second

	// minLife lets a ticket with a short TTL outlast several refreshes.
	minLife = 3 * time.Second
)

// The flags of a ticket; see ticket.lua.
type flags struct{ state, grantable, returning byte }

const (
	subscribed     = 's'
	subscribedFair = 'f'
	polling        = 'p'
	grantable      = 'g'
	returning      = 'r'
	unset          = '-'
)

// kindFlag returns the last flag of the ticket for r.
func kindFlag(r driver.Request) string {
	switch r.Kind {
	case driver.Read:
		return "r"
	case driver.Write:
		return "w"
	case driver.Permit:
		return "p" + strconv.Itoa(r.Permits) + "/" + strconv.Itoa(r.Capacity)
	}
	return ""
}

// passText replaces the ticket of a waiter that races for the lock.
const passText = "pass"

// A ticket is the state of an owner that asked to be queued. The server may not have it.
type ticket struct {
	name, owner string
	kind        driver.Kind
	kindFlag    string
	life        time.Duration // of a hold that a release grants to it
	block       int
	topic       *pubsub.Topic
	watch       *watch // nil unless the owner is waiting

	advances bool // the latest acquire confirmed its TTL in advance

	request  uint64    // the number of the latest request
	sent     time.Time // when that request was sent
	tried    time.Time // when the latest acquire was sent
	answered time.Time // when the latest request was sent that found the owner still waiting
	floor    int64     // as sent with that request
	flags    flags     // as sent with that request
	queued   bool      // the latest reply had a position
	pending  bool      // a refresh is in flight
	waited   bool      // a reply was Busy
	fair     bool      // the request is fair, or has met a read-write lock

	answeredRequest uint64 // the number of the request that answered describes

	since   int64  // the start of the wait in server milliseconds; 0 before the first reply
	endNote func() // set while the owner waits without a place in the queue

	seen     LastSeen
	longest  time.Duration // the most that a hold had left in any reply
	resting  int           // the position behind a minimum hold, or 0 behind any other
	obstacle Obstacle      // from the latest reply
	redisson *pubsub.Topic // the channel of Redisson's read-write lock, once that was the obstacle
	heard    uint64        // its cursor before the latest request

	called    bool          // a message has arrived since the latest Try
	token     int64         // of the grant that followed the latest request, or 0
	term      time.Duration // for which that grant lasts
	granted   bool          // since the latest Busy, a grant was notified
	grantedAt int64         // the time of that grant, in server milliseconds
	keptUntil time.Time     // see Keep
	notBefore time.Time     // the end of a head start for waiters without tickets
}

// An Obstacle has the details of a Busy that decide when to try again.
type Obstacle struct {
	Redisson bool          // Redisson holds the read-write lock, and publishes on its own channel
	Ticket   time.Duration // if only tickets are in the way of a held lock, when the first one expires
}

// Prepare returns the ticket text for an acquire of r that is about to be sent.
// It must be called for each such request. channel is that of the lock.
func (c *Client) Prepare(r driver.Request, channel string) string {
	if !r.Queue {
		return ""
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.tickets[r.Owner]
	if t == nil {
		// With a subscription, a message may overtake the reply. Without one, the lock is
		// probably free, so the ticket is tracked only once it exists.
		if topic := c.config.Subscriber.Rejoin(channel); topic != nil {
			t = c.add(r, topic, time.Now())
		}
	}
	fair := r.Fair || t != nil && t.fair
	pass := !fair && !c.countable()
	if t == nil {
		if pass {
			return passText
		}
		if r.Kind == driver.Mutex {
			return c.firstText
		}
		return c.text(kindFlag(r), flags{polling, unset, unset}, 0, "", 0)
	}
	if t.redisson != nil {
		t.heard = c.config.Subscriber.Status(t.redisson).Cursor
	}
	sent := time.Now()
	// A ticket that is gone before its time was skipped while the client reconnected.
	mayBeSkipped := t.queued && t.flags.state == subscribed && sent.Sub(t.sent) < max(t.life, minLife)
	c.number(t, sent)
	t.tried, t.floor = sent, r.Floor
	t.flags, t.called, t.life = flags{polling, unset, unset}, false, min(r.TTL, FirstTerm)
	switch status := c.config.Subscriber.Status(t.topic); {
	case pass, status.Refused && !fair:
		return passText
	case status.Inbox && r.Fair:
		t.flags.state = subscribedFair
	case status.Inbox:
		t.flags.state = subscribed
	}
	if (r.Kind == driver.Mutex || r.Kind == driver.Permit) && c.config.Handoff {
		t.flags.grantable = grantable
	}
	if mayBeSkipped {
		t.flags.returning = returning
	}
	t.advances = t.canAdvance(r)
	advance := ""
	if t.advances {
		advance = "+" + strconv.FormatInt(script.Millis(r.TTL), 10)
	}
	return c.text(t.kindFlag, t.flags, t.request, advance, t.since)
}

// canAdvance reports whether r should confirm its TTL in advance. A waiter that cannot use such a
// grant without a request would only keep the lock for longer if it failed.
func (t *ticket) canAdvance(r driver.Request) bool {
	hearsOfGrants := t.flags.grantable == grantable && t.flags.state != polling
	outlastsReservation := r.TTL > FirstTerm
	return r.Advance && hearsOfGrants && outlastsReservation
}

// Busy records that an acquire of r, sent after the given time, returned b. clock is that
// of the lock's server.
func (c *Client) Busy(r driver.Request, b *driver.Busy, o Obstacle, sent time.Time, clock *transport.ServerClock) {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.tickets[r.Owner]
	if t == nil {
		topic := c.join(r.Name, true)
		if topic == nil {
			return
		}
		t = c.add(r, topic, sent)
	}
	if !t.waited {
		t.since = clock.At(sent) / 1000
	}
	t.queued, t.waited, t.obstacle, t.answered = b.Position > 0, true, o, sent
	t.answeredRequest, t.longest, t.seen = t.request, max(t.longest, b.Left), lastSeenIn(b, sent)
	t.granted = t.granted && t.token != 0 // the message may overtake the reply
	t.resting = 0
	if b.Resting {
		t.resting = b.Position
	}
	c.setNote(t, !t.queued)
	// Overlapping readers would starve a mutex that races for the lock.
	t.fair = t.fair || b.Kind != driver.Mutex
	if o.Redisson && t.redisson == nil {
		t.redisson, _ = c.config.Subscriber.Join(c.config.Keys.RWChannel(r.Name), c.config.Mode())
	}
}

// Keep refreshes the ticket of an owner until the given time, although the owner does not wait for it.
func (c *Client) Keep(owner string, until time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if t := c.tickets[owner]; t != nil {
		t.keptUntil = until
	}
}

// Acquired forgets the ticket of an owner that got the lock. It reports whether the owner has waited.
func (c *Client) Acquired(owner string) (waited bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.tickets[owner]
	if t == nil {
		return false
	}
	c.remove(t)
	c.config.Subscriber.Acquired(t.topic.Channel())
	if t.redisson != nil {
		c.config.Subscriber.Acquired(t.redisson.Channel())
	}
	return t.waited
}

// Cancel forgets the ticket of an owner, if any. The caller removes it from the server.
func (c *Client) Cancel(owner string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if t := c.tickets[owner]; t != nil {
		c.remove(t)
		c.config.Subscriber.Canceled(t.topic)
	}
}

// add tracks a ticket, which takes over the caller's use of topic. The caller must
// hold c.mu.
func (c *Client) add(r driver.Request, topic *pubsub.Topic, sent time.Time) *ticket {
	t := &ticket{
		name: r.Name, owner: r.Owner, kind: r.Kind, kindFlag: kindFlag(r), life: min(r.TTL, FirstTerm), block: max(r.Block, 1),
		topic: topic, flags: flags{polling, unset, unset},
	}
	c.number(t, sent)
	c.tickets[r.Owner] = t
	c.schedule()
	return t
}

// remove undoes add. The caller must hold c.mu.
func (c *Client) remove(t *ticket) {
	delete(c.tickets, t.owner)
	c.setNote(t, false)
	c.config.Subscriber.Leave(t.topic)
	if t.redisson != nil {
		c.config.Subscriber.Leave(t.redisson)
	}
}

// number starts a new request for t. Grants that followed earlier requests no longer
// count, because they may expire before sent plus the life. The caller must hold c.mu.
func (c *Client) number(t *ticket, sent time.Time) {
	c.requests++
	t.request, t.sent, t.token = c.requests, sent, 0
}

// text returns the client's part of a ticket.
func (c *Client) text(kindFlag string, f flags, request uint64, advance string, since int64) string {
	b := append(make([]byte, 0, 64), f.state, f.grantable, f.returning)
	b = append(append(b, kindFlag...), ' ')
	b = append(append(b, c.inbox...), ' ')
	b = append(strconv.AppendUint(b, request, 10), advance...)
	if since > 0 {
		b = strconv.AppendInt(append(b, ' '), since, 10)
	}
	return string(b)
}
