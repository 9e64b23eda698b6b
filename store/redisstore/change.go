package redisstore

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/pubsub"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// changePoll is how often a value or a latch is read while messages may be missed.
const changePoll = 500 * time.Millisecond

// waitForChange returns when changed reports true or a message arrives on channel. It calls
// changed at first, and again once it has subscribed, so that no change falls in between.
func (s *Store) waitForChange(ctx context.Context, key, channel string, changed func() (bool, error)) error {
	// The handshake determines how to subscribe.
	if _, err := s.transport.Route(ctx, key, transport.NeedHandshake); err != nil {
		return s.tasks.Sleep(ctx, task.Jitter(changePoll))
	}
	topic, ok := s.subscriber.Join(channel, s.subscribeMode())
	if !ok {
		return driver.ErrClosed
	}
	defer s.subscriber.Leave(topic)
	wake := make(chan struct{}, 1)
	watcher := pubsub.WatcherFunc(func(pubsub.Status) { task.Signal(wake) })
	defer s.subscriber.Unwatch(topic, s.subscriber.Watch(topic, watcher))
	<-wake // Watch reports the current state
	for {
		cursor := s.subscriber.Status(topic).Cursor // 0 unless subscribed
		switch differs, err := changed(); {
		case err != nil: // the caller's next read reports it
			return s.tasks.Sleep(ctx, task.Jitter(changePoll))
		case differs:
			return nil
		}
		delay := time.Minute
		if cursor == 0 || s.transport.MayMissMessages() {
			delay = task.Jitter(changePoll)
		}
		_, err := s.tasks.SleepOrWake(ctx, delay, wake)
		if err != nil || cursor != 0 && cursor != s.subscriber.Status(topic).Cursor {
			return err
		}
	}
}
