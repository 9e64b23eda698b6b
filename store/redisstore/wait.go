package redisstore

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/pubsub"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/task"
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

// Wait implements driver.Store. It returns when a release is published, when the hold
// expires, or when it is time to poll.
func (s *Store) Wait(ctx context.Context, r driver.Request, b *driver.Busy) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	topic, ok := s.subscriber.Join(s.keys.Channel(r.Name), s.subscribeMode())
	if !ok {
		return driver.ErrClosed
	}
	defer func() {
		s.subscriber.Leave(topic)
		if ctx.Err() != nil {
			s.subscriber.Canceled(topic)
		}
	}()
	interval := s.pollInterval(topic, b.Owner)
	s.registry.AddWaiters(1)
	defer s.registry.AddWaiters(-1)
	expiry := time.Now().Add(b.Left + rand.N(expiryJitter))
	for {
		status := s.subscriber.Status(topic, b.Seen)
		if status.Notified {
			b.Seen = status.Cursor // consume the notification
			if status.Reconnected {
				return s.tasks.Sleep(ctx, rand.N(reconnectJitter))
			}
			return nil
		}
		elapsed, err := s.tasks.SleepOrWake(ctx, s.maxSleep(b, expiry, interval, status.Subscribed), status.Changed)
		if elapsed || err != nil {
			return err
		}
	}
}

// pollInterval returns how often to poll a lock whose release may not be published.
func (s *Store) pollInterval(topic *pubsub.Topic, holder string) time.Duration {
	previous := s.subscriber.SwapHolder(topic, holder)
	if previous == "" || previous == holder || keyspace.ClientID(holder) != "" {
		return pollUnpublished
	}
	return pollContended
}

// maxSleep returns how long a waiter sleeps if no message arrives.
func (s *Store) maxSleep(b *driver.Busy, expiry time.Time, interval time.Duration, subscribed bool) time.Duration {
	d := min(time.Until(expiry), task.Jitter(pollFallback))
	switch {
	case !subscribed:
		d = min(d, task.Jitter(pollUnsubscribed))
	case s.peersMayPoll(), b.Kind != driver.Mutex: // Redisson's read-write locks use another channel
		d = min(d, task.Jitter(interval))
	case s.transport.MayMissMessages():
		d = min(d, task.Jitter(pollUnsubscribed))
	}
	if b.Left < 0 { // the hold has no TTL
		d = task.Jitter(pollUnpublished)
	}
	return d
}
