// Package queue is the client's side of waiting for a lock. It tracks and refreshes the
// client's tickets, accepts the grants that releases hand to them, and decides when a
// waiter should try again. The server's side is lua/lib/queue.lua in package script.
//
// A waiter has a timer but no goroutine. Mutexes are acquired in this order: that of the
// [Client], the subscriber's, a watch's.
package queue

import (
	"crypto/rand"
	"sync"
	"sync/atomic"

	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/announce"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/pubsub"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// Config configures a Client.
type Config struct {
	Transport  *transport.Transport
	Subscriber *pubsub.Subscriber
	Tasks      *task.Group
	Keys       keyspace.Keys
	Mode       func() pubsub.Mode           // how to subscribe
	AddWaiters func(name string, delta int) // counts the active watches

	StringLayout bool
	PeersMayPoll bool // other libraries may wait without subscribing and release without publishing
	Handoff      bool // another client's release may grant a lock to this client
}

// A Client holds the tickets of one store.
type Client struct {
	config    Config
	inbox     string // the suffix of this client's channels
	firstText string // the ticket text of an untracked request for a mutex
	waits     *announce.Set

	peerSeen atomic.Int64 // see recordHolder; in Unix nanoseconds

	mu        sync.Mutex         // guards the fields below and those of all tickets
	tickets   map[string]*ticket // by owner ID
	requests  uint64             // the latest request number
	scheduled bool               // a timer will start refreshDue
}

// New returns a Client without tickets.
func New(config Config) *Client {
	c := &Client{config: config, inbox: rand.Text()[:16], tickets: make(map[string]*ticket)}
	c.firstText = c.text("", flags{polling, unset, unset}, 0, "", 0)
	c.waits = announce.NewSet(config.Tasks, c.config.writeNotes)
	return c
}

// countable reports whether scripts see all subscribers of a lock. Otherwise they can find
// neither dead tickets nor waiters without tickets, and only fair requests queue.
func (c *Client) countable() bool {
	t := c.config.Transport
	if t.IsCluster() {
		return c.config.Mode() == pubsub.Sharded
	}
	return !t.HidesServers() && !t.MayMissMessages() && !c.config.Subscriber.Unsupported()
}

// join subscribes to the channels of a lock. It returns nil if the store is closed.
func (c *Client) join(name string, queued bool) *pubsub.Topic {
	var q pubsub.Queue
	if queued && c.countable() {
		q = pubsub.Queue{Members: c.config.Keys.Queue(name), OnMessage: c.receive}
		q.Inbox = q.Members + ":" + c.inbox
	}
	topic, _ := c.config.Subscriber.JoinQueue(c.config.Keys.Channel(name), c.config.Mode(), q)
	return topic
}
