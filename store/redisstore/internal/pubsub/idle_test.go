package pubsub

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestFormerWaiterUnsubscribes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New(nil, nil, nil)
		s.started = true // the test acts as the writer
		acquired := func(*Topic) { s.Acquired("c") }
		for _, step := range []struct {
			name string
			then func(*Topic)
			want time.Duration
		}{
			{"acquired", acquired, 0},
			{"acquired again", acquired, shortIdleTimeout},
			{"canceled", s.Canceled, shortIdleTimeout},
			{"about to retry", func(*Topic) {}, idleTimeout},
			{"acquired much later", acquired, 0},
		} {
			topic, _ := s.Join("c", Global)
			s.Leave(topic)
			step.then(topic)
			start := time.Now()
			for s.queueUpdates(nil); len(s.topics) > 0; s.queueUpdates(nil) {
				time.Sleep(100 * time.Millisecond)
			}
			if got := time.Since(start); got != step.want {
				t.Errorf("%s: subscribed for another %v, want %v", step.name, got, step.want)
			}
		}
	})
}
