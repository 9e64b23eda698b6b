package queue

import (
	"container/list"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/pubsub"
)

// A redissonWatch adds the channel of Redisson's read-write lock to a watch. A client
// subscribes to it only while Redisson holds the lock, because its ACL may deny the channel.
type redissonWatch struct {
	watch   *watch
	topic   *pubsub.Topic
	element *list.Element
	seen    uint64 // the topic's cursor; guarded by watch.mu
}

func watchRedisson(w *watch, topic *pubsub.Topic, seen uint64) *redissonWatch {
	r := &redissonWatch{watch: w, topic: topic, seen: seen}
	r.element = w.client.config.Subscriber.Watch(topic, r)
	return r
}

// Changed implements pubsub.Watcher.
func (r *redissonWatch) Changed(s pubsub.Status) { r.watch.topicChanged(s, &r.seen) }
