package redisstore

import (
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/standin"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/pubsub"
)

// A flush ends no connection, and leaves nothing that tells of earlier holds. The client that finds it
// therefore calls the holders on a channel, and starts the pause only if any listens.
//
// A busy client stays subscribed between its holds, so that even its youngest are covered. If it is
// called while it holds nothing, it unsubscribes at once, and so ends the pause.

// minListenAge spares a client a connection if all its holds end before it could react to a flush.
const minListenAge = 10 * time.Millisecond

// listeners has a client's subscriptions to the channels of the holders.
type listeners struct {
	subscriber *pubsub.Subscriber
	keeper     *standin.Keeper
	topics     map[string]*pubsub.Topic // nil for one that has been left, but may still be subscribed

	granting atomic.Int32 // see beginGrant
	called   atomic.Bool  // another client has found a new life, and has no answer yet
}

// beginGrant must precede a request that may grant a lock. The client keeps listening until endGrant,
// because it may already hold a lock that it does not know of.
func (l *listeners) beginGrant() { l.granting.Add(1) }

// endGrant undoes beginGrant, once the keeper has any hold that the request has granted.
func (l *listeners) endGrant() {
	if l.granting.Add(-1) == 0 && l.called.Load() {
		l.keeper.Force()
	}
}

func (l *listeners) onCall(string) {
	l.called.Store(true)
	l.keeper.Force()
}

// update subscribes for the keeper's holds, and leaves the other channels. Only the keeper calls it.
func (l *listeners) update() {
	called, minAge := l.called.Load() && l.granting.Load() == 0 && l.called.Swap(false), minListenAge
	if called {
		minAge = 0
	}
	wanted := make(map[string]bool)
	for life := range l.keeper.Lives(minAge) {
		if wanted[life.Channel] = true; l.topics[life.Channel] == nil {
			l.topics[life.Channel], _ = l.subscriber.Listen(life.Channel, l.onCall, func() {})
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
