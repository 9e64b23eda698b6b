// Package pubsub receives the release and revocation messages of one store.
//
// A [Subscriber] uses one connection per node, however many channels it has. A writer
// goroutine, started with the first topic, sends the subscription commands. Each
// connection has a reader goroutine, which wakes the waiters of a [Topic].
//
// Callbacks run without the subscriber's mutex.
package pubsub

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// A Subscriber multiplexes the subscriptions of one store.
type Subscriber struct {
	transport   *transport.Transport
	tasks       *task.Group
	onState     func(error)
	wakeup      chan struct{} // wakes the writer; capacity 1
	unsupported atomic.Bool

	mu               sync.Mutex // guards the fields below and those of all topics and connections
	conns            map[*transport.Node]*conn
	topics           map[string]*Topic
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
	onMessage   func(string) // set by Listen
	onSubscribe func()       // set by Listen

	users     int       // calls of Join without a matching Leave
	idleUntil time.Time // when the subscription ends if there are no users
	conn      *conn     // nil until the writer assigns one
	lost      bool      // the subscription failed while the topic had users

	seq         uint64        // changes with each message and subscription; 0 while unsubscribed
	reconnected bool          // no message has arrived since the subscription last failed
	changed     chan struct{} // closed and replaced to wake the users

	holder   string // see SwapHolder
	releases int    // see CountReleases
}

// New returns a Subscriber that runs until tasks is stopped and Close is called.
// It calls onState with the go-redis error when messages stop arriving, and with nil
// when all subscriptions are restored.
func New(t *transport.Transport, tasks *task.Group, onState func(error)) *Subscriber {
	return &Subscriber{
		transport: t, tasks: tasks, onState: onState,
		wakeup:   make(chan struct{}, 1),
		conns:    make(map[*transport.Node]*conn),
		topics:   make(map[string]*Topic),
		acquired: make(map[string]time.Time),
	}
}

// Close closes all connections, which ends the readers.
func (s *Subscriber) Close() {
	s.mu.Lock()
	s.closed = true
	conns := slices.Collect(maps.Values(s.conns))
	s.mu.Unlock()
	for _, c := range conns {
		_ = c.pubsub.Close() // can block until a dial ends, so s.mu is not held
	}
}

// Join subscribes to a channel in the background. The caller must call Leave.
// Join returns false after Close.
func (s *Subscriber) Join(channel string, mode Mode) (*Topic, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, false
	}
	t := s.topics[channel]
	if t == nil {
		t = &Topic{channel: channel, mode: mode, changed: make(chan struct{})}
		s.topics[channel] = t
		s.wakeWriter()
		if !s.started {
			s.started = s.tasks.Go(s.writeLoop)
		}
	}
	t.users++
	return t, true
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
		t.idleUntil = time.Now().Add(idleTimeout)
		if !s.sweeping {
			s.wakeWriter()
		}
	}
}

// Cursor returns the current position in a channel, for use with Status. It returns nil
// if the channel is not subscribed, in which case messages may be missed.
func (s *Subscriber) Cursor(channel string) any {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.topics[channel]; t != nil && t.seq != 0 {
		return t.seq
	}
	return nil
}

// A Status is a snapshot of a topic.
type Status struct {
	Cursor      any  // the current position
	Notified    bool // a message has arrived, or may have been missed, since the given cursor
	Reconnected bool // the cause is a restored subscription, which wakes all waiters
	Subscribed  bool
	Changed     <-chan struct{} // closed at the next change
}

// Status returns the state of t relative to an earlier cursor.
func (s *Subscriber) Status(t *Topic, cursor any) Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	return Status{
		Cursor:      t.seq,
		Notified:    t.seq != 0 && t.seq != cursor,
		Reconnected: t.reconnected && cursor != nil,
		Subscribed:  t.seq != 0,
		Changed:     t.changed,
	}
}

// Unsupported reports whether the server has turned out to lack pub/sub, in which case
// all its clients poll.
func (s *Subscriber) Unsupported() bool { return s.unsupported.Load() }

// MayBeSubscribed reports whether the server may count this client as a subscriber of
// channel. The confirmation may not have arrived yet.
func (s *Subscriber) MayBeSubscribed(channel string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.topics[channel]
	return t != nil && t.conn != nil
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
	t.wakeUsers()
}

// markLost records that t no longer receives messages. The caller must hold s.mu.
func (s *Subscriber) markLost(t *Topic) {
	if t.users > 0 && !t.lost {
		t.lost = true
		s.lostTopics++
	}
	t.seq, t.reconnected = 0, true
	t.wakeUsers()
}

// clearLost stops counting t as lost. The caller must hold s.mu.
func (s *Subscriber) clearLost(t *Topic) {
	if t.lost {
		t.lost = false
		s.lostTopics--
	}
}

func (t *Topic) wakeUsers() {
	close(t.changed)
	t.changed = make(chan struct{})
}
