package pubsub

import (
	"context"
	"maps"
	"time"

	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

const (
	// idleTimeout is how long a subscription remains after its last user leaves.
	idleTimeout = 4 * time.Second
	// checkInterval is the period of the checks for idle topics and for failovers.
	checkInterval = 400 * time.Millisecond
)

// An update subscribes a connection to a topic, or unsubscribes it.
type update struct {
	topic     *Topic
	subscribe bool
}

func (s *Subscriber) wakeWriter() { task.Signal(s.wakeup) }

// retryLater records a failure and wakes the writer after a backoff.
func (s *Subscriber) retryLater() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failures++
	time.AfterFunc(backoff.Delay(s.failures), s.wakeWriter)
}

// writeLoop keeps the subscriptions up to date until none is left or the store is closed.
func (s *Subscriber) writeLoop() {
	ctx := s.tasks.Context()
	timer := time.NewTimer(checkInterval)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.wakeup:
		case <-timer.C:
		}
		if s.reconcile(ctx) {
			timer.Reset(checkInterval)
		} else if !s.keepWriting() {
			return
		}
	}
}

func (s *Subscriber) keepWriting() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.started = len(s.topics) > 0
	return s.started
}

// reconcile sends the pending subscription changes and reports whether idle topics
// remain. It ignores write errors, because the connection's reader fails too and recovers.
func (s *Subscriber) reconcile(ctx context.Context) (hasIdle bool) {
	nodes, failed := s.routeTopics(ctx)
	if failed {
		s.retryLater()
	}
	conns, hasIdle := s.queueUpdates(nodes)
	for _, c := range conns {
		if !s.transport.IsCluster() {
			c.flush(ctx)
			continue
		}
		s.tasks.Go(func() { c.flush(ctx) }) // an unresponsive node must not delay the others
	}
	return hasIdle
}

// routeTopics looks up the nodes of the active topics that have no connection, or of all
// topics if s.reroute is set. It reports whether any lookup failed.
func (s *Subscriber) routeTopics(ctx context.Context) (nodes map[string]*transport.Node, failed bool) {
	s.mu.Lock()
	nodes = make(map[string]*transport.Node)
	if s.reroute {
		maps.Copy(s.unsettled, s.topics)
	}
	for channel, t := range s.unsettled {
		if t.users > 0 && t.conn == nil || s.reroute {
			nodes[channel] = nil
		}
	}
	s.reroute = false
	s.mu.Unlock()
	for channel := range nodes {
		n, err := s.transport.Route(ctx, channel, transport.NeedAddress)
		nodes[channel], failed = n, failed || err != nil
	}
	return nodes, failed
}

// queueUpdates assigns topics to connections and removes expired topics. It returns the
// connections that the caller must flush.
func (s *Subscriber) queueUpdates(nodes map[string]*transport.Node) (toFlush []*conn, hasIdle bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	queue := func(t *Topic, subscribe bool) {
		c := t.conn
		c.updates = append(c.updates, update{t, subscribe})
		if !c.flushing {
			c.flushing, toFlush = true, append(toFlush, c)
		}
	}
	for channel, t := range s.unsettled {
		n := nodes[channel]
		misplaced := n != nil && (t.conn == nil || t.conn != s.conns[n])
		switch {
		case t.users == 0 && (misplaced || !time.Now().Before(t.idleUntil)):
			delete(s.topics, channel)
			delete(s.unsettled, channel)
			delete(s.inboxes, t.queue.Inbox)
			s.clearLost(t)
			if t.conn != nil {
				queue(t, false)
			}
		case t.users == 0:
			hasIdle = true
		case misplaced:
			if t.conn != nil {
				queue(t, false)
				s.markLost(t)
			}
			t.conn = s.connFor(n)
			queue(t, true)
		}
		if t.users > 0 && t.conn != nil {
			delete(s.unsettled, channel)
		}
	}
	if len(s.unsettled) == 0 {
		s.unsettled = make(map[string]*Topic) // a scan takes as long as when the map was largest
	}
	hasIdle = s.forgetAcquired() || hasIdle
	s.sweeping = hasIdle
	return toFlush, hasIdle
}

// flush sends the queued updates in order.
func (c *conn) flush(ctx context.Context) {
	for updates := c.takeUpdates(); len(updates) > 0; updates = c.takeUpdates() {
		ctx, cancel := context.WithTimeout(ctx, task.Timeout)
		for _, u := range updates {
			c.send(ctx, u)
		}
		cancel()
	}
}

func (c *conn) takeUpdates() []update {
	c.sub.mu.Lock()
	defer c.sub.mu.Unlock()
	updates := c.updates
	c.updates, c.flushing = nil, len(updates) > 0
	return updates
}

// send sends the commands for one topic. Redis rejects a whole command if the ACL denies
// any of its channels.
func (c *conn) send(ctx context.Context, u update) {
	global, sharded := c.pubsub.Unsubscribe, c.pubsub.SUnsubscribe
	if u.subscribe {
		global, sharded = c.pubsub.Subscribe, c.pubsub.SSubscribe
	}
	if u.topic.mode.UsesGlobal() {
		_ = global(ctx, u.topic.channels()...)
	}
	if u.topic.mode.UsesSharded() {
		_ = sharded(ctx, u.topic.channels()...)
	}
}
