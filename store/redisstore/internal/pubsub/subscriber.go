// Package pubsub receives the release and revocation messages of one store.
//
// A [Subscriber] uses one connection per node, however many channels it has. A writer
// goroutine, which runs while there are topics, sends the subscription commands. Each
// connection has a reader goroutine, which wakes the waiters of a [Topic].
//
// Callbacks run without the subscriber's mutex, except for those of a [Watcher].
package pubsub

import (
	"container/list"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// A Subscriber multiplexes the subscriptions of one store.
type Subscriber struct {
	transport   *transport.Transport
	tasks       *task.Group
	onState     func(error)
	wakeup      chan struct{} // wakes the writer; capacity 1
	unsupported atomic.Bool
	maxUnused   time.Duration // see CloseUnusedAfter; 0 if connections stay

	mu               sync.Mutex // guards the fields below and those of all topics and connections
	conns            map[*transport.Node]*conn
	topics           map[string]*Topic
	unsettled        map[string]*Topic    // the topics that may lack users or a connection
	inboxes          map[string]*Topic    // by Queue.Inbox
	acquired         map[string]time.Time // by channel: the latest call of Acquired within idleTimeout
	seq              uint64               // the last sequence number given to any topic
	down             bool                 // onState has reported a failure and no recovery yet
	lostTopics       int                  // number of topics with lost set
	failures         int                  // since the last confirmed subscription
	rerouteScheduled bool                 // a timer will set reroute
	reroute          bool                 // the writer must look up the node of every topic again
	started          bool                 // the writer is running
	sweeping         bool                 // the writer checks for idle topics every checkInterval
	closed           bool
}

// A Topic is a channel that is in use or was used recently.
type Topic struct {
	channel     string
	mode        Mode
	queue       Queue        // set by JoinQueue
	onMessage   func(string) // set by Listen
	onSubscribe func()       // set by Listen

	users     int       // calls of Join without a matching Leave
	idleUntil time.Time // when the subscription ends if there are no users
	conn      *conn     // nil until the writer assigns one
	lost      bool      // the subscription failed while the topic had users
	refused   bool      // the server rejected the subscription

	seq         uint64    // changes with each message and subscription; 0 while unsubscribed
	reconnected bool      // no message has arrived since the subscription last failed
	watchers    list.List // of Watcher

	holder   string // see SwapHolder
	releases int    // see CountReleases
}

// New returns a Subscriber that runs until tasks is stopped and Close is called.
// It calls onState with the go-redis error when messages stop arriving, and with nil
// when all subscriptions are restored.
func New(t *transport.Transport, tasks *task.Group, onState func(error)) *Subscriber {
	return &Subscriber{
		transport: t, tasks: tasks, onState: onState,
		wakeup:    make(chan struct{}, 1),
		conns:     make(map[*transport.Node]*conn),
		topics:    make(map[string]*Topic),
		unsettled: make(map[string]*Topic),
		inboxes:   make(map[string]*Topic),
		acquired:  make(map[string]time.Time),
	}
}

// CloseUnusedAfter makes s close a connection that has had no topics for d, rounded up to a
// multiple of pingAfter if it is longer. It must be called before any other method.
func (s *Subscriber) CloseUnusedAfter(d time.Duration) { s.maxUnused = d }

// Close closes all connections, which ends the readers.
func (s *Subscriber) Close() {
	s.mu.Lock()
	s.closed = true
	for _, t := range s.topics {
		s.tellWatchers(t)
	}
	conns := slices.Collect(maps.Values(s.conns))
	s.mu.Unlock()
	for _, c := range conns {
		_ = c.pubsub.Close() // can block until a dial ends, so s.mu is not held
	}
}

// Join subscribes to a channel in the background. The caller must call Leave.
// Join returns false after Close.
func (s *Subscriber) Join(channel string, mode Mode) (*Topic, bool) {
	return s.JoinQueue(channel, mode, Queue{})
}

// A Queue has the additional channels of a client that takes tickets for a lock. They
// must be in the slot of the lock's channel.
type Queue struct {
	Members   string       // shared by all such clients, so that they can be counted
	Inbox     string       // this client's own
	OnMessage func(string) // receives the messages of Inbox
}

// JoinQueue is like Join. If the topic is new, it includes the channels of q.
func (s *Subscriber) JoinQueue(channel string, mode Mode, q Queue) (*Topic, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, false
	}
	t := s.topics[channel]
	if t == nil {
		t = &Topic{channel: channel, mode: mode, queue: q}
		s.topics[channel], s.unsettled[channel] = t, t
		if q.Inbox != "" {
			s.inboxes[q.Inbox] = t
		}
		s.wakeWriter()
		if !s.started {
			s.started = s.tasks.Go(s.writeLoop)
		}
	}
	t.users++
	return t, true
}

// Rejoin is like Join, but returns nil unless the topic exists.
func (s *Subscriber) Rejoin(channel string) *Topic {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.topics[channel]
	if t != nil {
		t.users++
	}
	return t
}

// Listen is like Join, and passes each message to onMessage. It calls onSubscribe after
// each new subscription, because earlier messages may have been missed.
func (s *Subscriber) Listen(channel string, onMessage func(string), onSubscribe func()) (*Topic, bool) {
	t, ok := s.Join(channel, Global)
	if ok {
		s.mu.Lock()
		t.onMessage, t.onSubscribe = onMessage, onSubscribe
		s.mu.Unlock()
	}
	return t, ok
}

// Leave undoes Join or Listen. The subscription remains for idleTimeout.
func (s *Subscriber) Leave(t *Topic) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.users--
	if t.users == 0 {
		s.unsettled[t.channel] = t
		t.idleUntil = time.Now().Add(idleTimeout)
		if !s.sweeping {
			s.wakeWriter()
		}
	}
}

// Cursor returns the current position in a channel, for comparison with a Status. It returns nil
// if the channel is not subscribed, in which case messages may be missed.
func (s *Subscriber) Cursor(channel string) any {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.topics[channel]; t != nil && t.seq != 0 {
		return t.seq
	}
	return nil
}

// Unsupported reports whether the server has turned out to lack pub/sub, in which case
// all its clients poll.
func (s *Subscriber) Unsupported() bool { return s.unsupported.Load() }

// MayBeSubscribed reports whether the server may count this client as a subscriber of
// channel, and as a member of its queue. The confirmation may not have arrived yet.
func (s *Subscriber) MayBeSubscribed(channel string) (subscriber, member bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.topics[channel]
	subscriber = t != nil && t.conn != nil
	return subscriber, subscriber && t.queue.Members != ""
}

// CountReleases records a release by this client and returns the number of releases by
// other clients since the previous call. This client's own message may arrive before or
// after the call.
func (s *Subscriber) CountReleases(channel string) (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.topics[channel]; t != nil && t.seq != 0 {
		t.releases--
		n = max(0, t.releases)
		t.releases -= n
	}
	return n
}

// SwapHolder records the owner ID that a waiter found on the lock of t, and returns the
// one that was recorded before.
func (s *Subscriber) SwapHolder(t *Topic, holder string) (previous string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	previous, t.holder = t.holder, holder
	return previous
}

// notify advances the cursor of t and wakes its users. The caller must hold s.mu.
func (s *Subscriber) notify(t *Topic, reconnected bool) {
	s.seq++
	t.seq, t.reconnected = s.seq, reconnected
	s.tellWatchers(t)
}

// markLost records that t no longer receives messages. The caller must hold s.mu.
func (s *Subscriber) markLost(t *Topic) {
	if t.users > 0 && !t.lost {
		t.lost = true
		s.lostTopics++
	}
	t.seq, t.reconnected = 0, true
	s.tellWatchers(t)
}

// clearLost stops counting t as lost. The caller must hold s.mu.
func (s *Subscriber) clearLost(t *Topic) {
	if t.lost {
		t.lost = false
		s.lostTopics--
	}
}

// detach leaves it to the writer to find a new connection for t. The caller must hold s.mu.
func (s *Subscriber) detach(t *Topic) {
	t.conn, s.unsettled[t.channel] = nil, t
}

// channels returns the channels of t. The last one's confirmation stands for all.
func (t *Topic) channels() []string {
	if t.queue.Inbox == "" {
		return []string{t.channel}
	}
	return []string{t.queue.Members, t.queue.Inbox, t.channel}
}

// Channel returns the channel with which t was joined.
func (t *Topic) Channel() string { return t.channel }
