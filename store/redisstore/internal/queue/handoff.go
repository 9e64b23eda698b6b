package queue

import (
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
)

// receive handles a message for a ticket; see queue.lua. Any message wakes the owner.
func (c *Client) receive(message string) {
	owner, message, _ := strings.Cut(message, " ")
	verb, args, _ := strings.Cut(message, " ")
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.tickets[owner]
	if t == nil {
		return
	}
	switch verb {
	case "grant":
		requestText, args, _ := strings.Cut(args, " ")
		tokenText, args, _ := strings.Cut(args, " ")
		timeText, ttlText, _ := strings.Cut(args, " ")
		request, _ := strconv.ParseUint(requestText, 10, 64)
		token, err := strconv.ParseInt(tokenText, 10, 64)
		if request == t.request && err == nil && t.flags.grantable == grantable {
			confirmed, _ := strconv.ParseInt(ttlText, 10, 64)
			t.token, t.term = token, max(t.life, script.TTL(confirmed))
			t.grantedAt, _ = strconv.ParseInt(timeText, 10, 64)
		}
		if request >= t.answeredRequest {
			t.granted = true
		}
		t.notBefore = time.Time{}
	case "try":
		if ms, _ := strconv.ParseUint(args, 10, 8); ms > 0 {
			t.notBefore = time.Now().Add(time.Duration(ms) * time.Millisecond)
		}
	}
	t.call()
}

// call wakes the owner of t, now or when it next waits. The caller must hold the client's
// mutex.
func (t *ticket) call() {
	t.called = true
	if t.watch != nil {
		t.watch.call(t.notBefore)
	}
}

// A Notification describes a grant that a release has made to a ticket.
type Notification struct {
	Token      int64     // the last of its block
	Sent       time.Time // the hold lasts for its TTL from then
	ServerTime int64     // of the grant, in microseconds
}

// Notified returns the grant to r.Owner, or false if the caller must ask the server, as it must to
// turn a reservation into a hold of the whole TTL.
func (c *Client) Notified(r driver.Request) (Notification, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.tickets[r.Owner]
	if t == nil || t.token == 0 || time.Since(t.sent) > t.life {
		return Notification{}, false
	}
	return Notification{t.token, t.sent, t.grantedAt * 1000}, t.term >= r.TTL
}

// A HeadStart says which waiters without tickets a release lets go first. Its value is passed
// to the script.
type HeadStart int

const (
	NoHeadStart    HeadStart = iota
	ForSubscribers           // those that are subscribed, if there are any
	ForPollers               // all, including those that cannot be seen
	TellAll                  // none, but the release is published even if a ticket gets the lock
)

// The average time for which tickets hold a lock between two head starts.
const (
	subscribersPeriod = 10 * time.Millisecond
	pollersPeriod     = 200 * time.Millisecond
	seenPollersPeriod = 50 * time.Millisecond // for peerMemory after another library's hold

	peerMemory = 2 * time.Second

	// handoffTime is added to each hold, so that the shortest holds lead to head starts too.
	handoffTime = 200 * time.Microsecond
)

// HeadStart returns what the release of a hold should give, whose owner waited until awaitedAt.
// It is random, so clients need no shared state. A hold that found the lock free has the zero
// time and gives none, because others could have too.
func (c *Client) HeadStart(awaitedAt time.Time) HeadStart {
	if awaitedAt.IsZero() {
		return NoHeadStart
	}
	switch held := time.Since(awaitedAt) + handoffTime; {
	case c.config.PeersMayPoll && rand.N(c.pollersPeriod()) < held:
		return ForPollers
	case rand.N(subscribersPeriod) < min(held, subscribersPeriod*3/4): // Their releases give none in return.
		return ForSubscribers
	}
	return NoHeadStart
}

// recordHolder notes whether a waiter has found a hold of another library.
func (c *Client) recordHolder(owner string, now time.Time) {
	if c.config.PeersMayPoll && keyspace.ClientID(owner) == "" {
		c.peerSeen.Store(now.UnixNano())
	}
}

// pollersPeriod is long unless peers exist, because their head starts leave the lock idle.
func (c *Client) pollersPeriod() time.Duration {
	if time.Since(time.Unix(0, c.peerSeen.Load())) < peerMemory {
		return seenPollersPeriod
	}
	return pollersPeriod
}
