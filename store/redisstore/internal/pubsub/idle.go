package pubsub

import (
	"maps"
	"time"
)

// shortIdleTimeout replaces idleTimeout once this client has stopped waiting for a lock,
// because others count it as a waiter for as long as it is subscribed.
const shortIdleTimeout = 400 * time.Millisecond

// maxEagerTopics is the number of idle topics beyond which a grant does not wake the writer,
// which scans them all. Its next periodic check ends the subscription instead.
const maxEagerTopics = 100

// Acquired records that this client has acquired the lock of a channel. An idle
// subscription ends at once, unless the client waits for that lock repeatedly and would
// have to subscribe for each turn.
func (s *Subscriber) Acquired(channel string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.topics[channel]
	if t == nil {
		return
	}
	if _, repeated := s.acquired[channel]; repeated {
		t.limitIdle(shortIdleTimeout)
	} else {
		t.limitIdle(0)
		if len(s.unsettled)+len(s.acquired) <= maxEagerTopics {
			s.wakeWriter()
		}
	}
	s.acquired[channel] = time.Now()
}

// Canceled records that the waiter that has just left t gave up.
func (s *Subscriber) Canceled(t *Topic) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.limitIdle(shortIdleTimeout)
}

// EndIdle ends the subscription to a channel at once, unless it has users.
func (s *Subscriber) EndIdle(channel string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.topics[channel]; t != nil {
		t.limitIdle(0)
		s.wakeWriter()
	}
}

// limitIdle ends an idle subscription within d. The caller must hold the subscriber's
// mutex.
func (t *Topic) limitIdle(d time.Duration) {
	if limit := time.Now().Add(d); limit.Before(t.idleUntil) {
		t.idleUntil = limit
	}
}

// forgetAcquired removes the old entries of s.acquired and reports whether any remain.
// The caller must hold s.mu.
func (s *Subscriber) forgetAcquired() bool {
	now := time.Now()
	maps.DeleteFunc(s.acquired, func(_ string, at time.Time) bool { return now.Sub(at) >= idleTimeout })
	return len(s.acquired) > 0
}
