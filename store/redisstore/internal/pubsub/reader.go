package pubsub

import (
	"cmp"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// pingAfter is how long a connection may be silent before the reader sends PING.
const pingAfter = 10 * time.Second

// readLoop reads until the connection fails or is retired, or the store is closed. It does
// not rely on go-redis to reconnect. In a cluster, go-redis may pick the wrong node, and it
// resubscribes to several slots in one command, which Redis rejects.
func (c *conn) readLoop() {
	ctx := c.sub.tasks.Context()
	pinged, maxUnused := false, c.sub.maxUnused
	var silent time.Duration // since the last reply, such as that to UNSUBSCRIBE
	for {
		timeout := min(pingAfter, cmp.Or(maxUnused, pingAfter))
		if pinged {
			timeout = task.Timeout
		}
		m, err := dial.Receive(ctx, c.pubsub, timeout)
		silent += timeout
		if !isReadTimeout(err) {
			silent = 0
		}
		_, isReply := err.(redis.Error) // a wrapped reply comes from a failed connection setup
		switch {
		case ctx.Err() != nil:
			return
		case err == nil:
			pinged = false
			c.dispatch(m)
		case maxUnused > 0 && silent >= maxUnused && c.retire():
			return
		case isReadTimeout(err) && !pinged && !c.hasUsers(): // an unused connection needs no PING
		case isReadTimeout(err) && !pinged && c.pubsub.Ping(ctx) == nil: // if PING fails, go-redis has reconnected
			pinged = true
		case rediserr.IsRedirect(err):
			c.handleRedirect(err)
		case isReply && !rediserr.Is(err, driver.ErrTemporary) && !redis.HasErrorPrefix(err, "CROSSSLOT "):
			if rediserr.IsUnknownCommand(err) {
				c.sub.unsupported.Store(true)
			}
			c.fail(err, markRefused) // a retry would be refused too; confirmed topics still work
		default: // includes half-open connections, which TCP takes minutes to detect
			c.fail(err, anyTopic)
			c.discard()
			return
		}
	}
}

func anyTopic(*Topic) bool { return true }

// markRefused marks and matches t if the node has yet to confirm its subscription. The
// caller must hold the subscriber's mutex.
func markRefused(t *Topic) bool {
	t.refused = t.seq == 0
	return t.refused
}

func (c *conn) dispatch(m any) {
	switch m := m.(type) {
	case *redis.Subscription:
		switch m.Kind {
		case "subscribe", "ssubscribe":
			c.handleSubscribed(m.Channel)
		case "sunsubscribe":
			// Replies keep their order, so one that precedes the topic's confirmation is about an
			// earlier subscription. Otherwise the server has ended this one.
			if c.sub.Cursor(m.Channel) != nil {
				c.handleMoved(func(t *Topic) bool { return t.channel == m.Channel })
			}
		}
	case *redis.Message:
		c.handleMessage(m.Channel, m.Payload)
	}
}

// handleRedirect handles the reply to SSUBSCRIBE from a node that does not serve the
// slot.
func (c *conn) handleRedirect(err error) {
	var kind string
	var slot uint16
	if _, err := fmt.Sscan(err.Error(), &kind, &slot); err != nil {
		return
	}
	c.handleMoved(func(t *Topic) bool { return t.seq == 0 && keyspace.Slot(t.channel) == slot })
	c.sub.transport.RecordRedirect(err)
}

func (c *conn) hasUsers() bool {
	c.sub.mu.Lock()
	defer c.sub.mu.Unlock()
	for _, t := range c.sub.topics {
		if t.conn == c && t.users > 0 {
			return true
		}
	}
	return false
}

// isReadTimeout reports whether err is a timeout on an established connection.
func isReadTimeout(err error) bool {
	return rediserr.IsTimeout(err) && !rediserr.Is(err, driver.ErrUnavailable)
}
