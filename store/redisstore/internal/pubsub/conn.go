package pubsub

import (
	"maps"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// A conn is the pub/sub connection to one node. A failed conn is discarded, and its
// topics are routed again.
type conn struct {
	sub    *Subscriber
	pubsub dial.PubSub

	updates  []update // not sent yet
	flushing bool     // a goroutine is sending the updates
}

// connFor returns the connection to n, creating it if necessary. The caller must hold
// s.mu.
func (s *Subscriber) connFor(n *transport.Node) *conn {
	c := s.conns[n]
	if c == nil {
		c = &conn{sub: s, pubsub: dial.NewPubSub(s.tasks.Context(), n.Client())}
		s.conns[n] = c
		s.tasks.Go(c.readLoop)
	}
	return c
}

// handleSubscribed records a confirmed subscription. It wakes the topic's users, because
// they may have missed earlier messages.
func (c *conn) handleSubscribed(channel string) {
	s := c.sub
	s.mu.Lock()
	var onSubscribe func()
	if t := s.topics[channel]; t != nil && t.conn == c {
		t.refused = false
		s.notify(t, t.reconnected)
		t.releases = 0
		s.clearLost(t)
		onSubscribe = t.onSubscribe
	}
	s.failures = 0
	restored := s.down && s.lostTopics == 0
	s.down = s.down && !restored
	s.mu.Unlock()
	if restored {
		s.onState(nil)
	}
	if onSubscribe != nil {
		onSubscribe()
	}
}

// handleMessage wakes the users of a channel.
func (c *conn) handleMessage(channel, payload string) {
	s := c.sub
	s.mu.Lock()
	t := s.topics[channel]
	var onMessage func(string)
	if t != nil && t.conn == c && t.seq != 0 { // otherwise the message is for an earlier subscription
		onMessage = t.onMessage
		t.releases++
		s.notify(t, false)
	} else if t := s.inboxes[channel]; t != nil && t.conn == c {
		onMessage = t.queue.OnMessage
	}
	s.mu.Unlock()
	if onMessage != nil {
		onMessage(payload)
	}
}

// fail marks the matching topics of c as lost, which makes their waiters poll.
func (c *conn) fail(err error, match func(*Topic) bool) {
	s := c.sub
	s.mu.Lock()
	for _, t := range s.topics {
		if t.conn == c && match(t) {
			s.markLost(t)
		}
	}
	wasDown := s.down
	s.down = true
	s.mu.Unlock()
	if !wasDown {
		s.onState(err)
	}
}

// discard closes c and schedules new subscriptions for its topics.
func (c *conn) discard() {
	s := c.sub
	s.mu.Lock()
	c.forget()
	for _, t := range s.topics {
		if t.conn == c {
			s.detach(t)
		}
	}
	s.mu.Unlock()
	s.transport.Invalidate()
	s.retryLater()
	_ = c.pubsub.Close() // can block until a dial ends
}

// retire closes c unless it has a topic, and reports whether it did. Topics are assigned under
// the same mutex, so a new one either keeps c open or gets a new connection.
func (c *conn) retire() bool {
	s := c.sub
	s.mu.Lock()
	for _, t := range s.topics {
		if t.conn == c {
			s.mu.Unlock()
			return false
		}
	}
	c.forget()
	s.mu.Unlock()
	_ = c.pubsub.Close()
	return true
}

// forget keeps new topics from c. The caller must hold the subscriber's mutex.
func (c *conn) forget() {
	maps.DeleteFunc(c.sub.conns, func(_ *transport.Node, other *conn) bool { return other == c })
}

// handleMoved detaches the matching topics from c after their slot has moved to another
// node.
func (c *conn) handleMoved(match func(*Topic) bool) {
	s := c.sub
	s.mu.Lock()
	var moved, global []string
	for _, t := range s.topics {
		if t.conn != c || !match(t) {
			continue
		}
		s.markLost(t)
		s.detach(t)
		moved = append(moved, t.channel)
		if t.mode == Both {
			global = append(global, t.channels()...) // the node ends only the sharded subscription
		}
	}
	s.mu.Unlock()
	if len(global) > 0 {
		_ = c.pubsub.Unsubscribe(s.tasks.Context(), global...)
	}
	if len(moved) > 0 {
		s.transport.Invalidate()
		s.retryLater()
	}
}
