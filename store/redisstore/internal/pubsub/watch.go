package pubsub

import "container/list"

// A Status is a snapshot of a topic.
type Status struct {
	Cursor      uint64 // changes with each message and subscription; 0 while unsubscribed
	Reconnected bool   // the latest change is a restored subscription, which affects all topics
	Inbox       bool   // the inbox of a Queue is subscribed
	Refused     bool   // the server rejected the subscription
	Closed      bool
}

// A Watcher observes a topic.
type Watcher interface {
	// Changed is called with the subscriber's mutex held.
	Changed(Status)
}

// A WatcherFunc is a function that serves as a Watcher.
type WatcherFunc func(Status)

func (f WatcherFunc) Changed(s Status) { f(s) }

// Status returns the state of t.
func (s *Subscriber) Status(t *Topic) Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.status(t)
}

// Watch reports the state of t to w, at once and after each change, until the result is
// passed to Unwatch.
func (s *Subscriber) Watch(t *Topic, w Watcher) *list.Element {
	s.mu.Lock()
	defer s.mu.Unlock()
	w.Changed(s.status(t))
	return t.watchers.PushBack(w)
}

// Unwatch undoes Watch.
func (s *Subscriber) Unwatch(t *Topic, e *list.Element) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.watchers.Remove(e)
}

// status returns the state of t. The caller must hold s.mu.
func (s *Subscriber) status(t *Topic) Status {
	return Status{
		Cursor:      t.seq,
		Reconnected: t.reconnected,
		Inbox:       t.seq != 0 && t.queue.Inbox != "",
		Refused:     t.refused,
		Closed:      s.closed,
	}
}

// tellWatchers reports a change of t. The caller must hold s.mu.
func (s *Subscriber) tellWatchers(t *Topic) {
	for e := t.watchers.Front(); e != nil; e = e.Next() {
		e.Value.(Watcher).Changed(s.status(t))
	}
}
