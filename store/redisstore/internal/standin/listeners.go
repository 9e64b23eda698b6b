package standin

import (
	"time"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/pubsub"
)

// A flush ends no connection, and leaves nothing that tells of earlier holds. The client that finds it
// therefore calls the holders on a channel, and starts the pause only if any listens.
//
// A busy client stays subscribed between its holds, so that even its youngest are covered. If it is
// called while it holds nothing, it unsubscribes at once, and so ends the pause.

// minListenAge spares a client a connection if all its holds end before it could react to a flush.
const minListenAge = 10 * time.Millisecond

// A Subscriber is a *pubsub.Subscriber.
type Subscriber interface {
	Listen(channel string, onMessage func(string), onSubscribe func()) (*pubsub.Topic, bool)
	Leave(*pubsub.Topic)
	EndIdle(channel string)
}

// listeners has a client's subscriptions to the channels of the holders. It is not safe for concurrent use.
type listeners struct {
	subscriber Subscriber
	onCall     func()
	topics     map[string]*pubsub.Topic // nil for one that has been left, but may still be subscribed
}

// update subscribes for the given holds, and leaves the other channels.
func (l *listeners) update(holds []Hold, called bool) {
	wanted := make(map[string]bool)
	for _, h := range holds {
		if life := h.State.Life(); life != nil && (called || time.Since(h.Granted) >= minListenAge) {
			wanted[life.Channel] = true
		}
	}
	if l.topics == nil {
		l.topics = make(map[string]*pubsub.Topic)
	}
	for channel := range wanted {
		if l.topics[channel] == nil {
			l.topics[channel], _ = l.subscriber.Listen(channel, func(string) { l.onCall() }, func() {})
		}
	}
	for channel, topic := range l.topics {
		if wanted[channel] {
			continue
		}
		if topic != nil {
			l.subscriber.Leave(topic)
			l.topics[channel] = nil
		}
		if called {
			l.subscriber.EndIdle(channel)
			delete(l.topics, channel)
		}
	}
}
