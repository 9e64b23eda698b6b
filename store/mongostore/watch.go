package mongostore

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/kvstore"
	"github.com/holdfast-go/holdfast/store/mongostore/internal/conn"
)

const (
	// A stream keeps a connection for this long at a time. A user's pool may have no other.
	ownAwait, borrowedAwait = time.Second, 200 * time.Millisecond

	// stallLimit detects a member that is cut off. An idle primary writes every 10 to 20 s.
	stallLimit = 25 * time.Second

	backlog = 128 // events of one watch
)

var errWatchEnded = fmt.Errorf("%w: the change stream ended", driver.ErrUnavailable)

// A streamSet has at most two change streams, because each occupies a connection. Most
// clients wait for one name, and the narrow stream spares them the events of all others.
type streamSet struct {
	mu           sync.Mutex // also guards the watches of each stream
	narrow, wide *stream
}

type stream struct {
	key     string // empty for the whole collection
	opened  chan struct{}
	watches map[string][]*watch
}

type watch struct {
	events chan bson.Raw
	end    context.CancelCauseFunc
}

func (b *backend) Watch(ctx context.Context, key string, changed func(kvstore.Item)) error {
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	w := &watch{make(chan bson.Raw, backlog), end}
	s := b.join(key, w)
	defer b.leave(s, key, w)
	select {
	case <-s.opened:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	select {
	case b.firstReads <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	first, err := b.Get(ctx, key)
	<-b.firstReads
	if err != nil {
		return err
	}
	if first.Version != "" {
		changed(first)
	}
	since, _ := first.Private.(bson.Timestamp)
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case event := <-w.events:
			if timestamp(event.Lookup("clusterTime")).Before(since) {
				continue // The read has overtaken the stream.
			}
			item, err := b.decodeEvent(key, event)
			if err != nil {
				return errWatchEnded // Someone has edited the document; the next read judges it.
			}
			if item.Version == "" || item.Version != first.Version {
				changed(item)
			}
		}
	}
}

func (b *backend) decodeEvent(key string, event bson.Raw) (kvstore.Item, error) {
	if doc, ok := event.Lookup("fullDocument").DocumentOK(); ok {
		return b.decode(key, doc)
	}
	if doc, ok := event.Lookup("updateDescription", "updatedFields").DocumentOK(); ok {
		return b.decode(key, doc)
	}
	return kvstore.Item{Key: key}, nil
}

func (b *backend) join(key string, w *watch) *stream {
	set := &b.streams
	set.mu.Lock()
	defer set.mu.Unlock()
	slot, filter := &set.narrow, key
	if set.narrow != nil && set.narrow.key != key {
		slot, filter = &set.wide, ""
	}
	s := *slot
	if s == nil {
		s = &stream{key: filter, opened: make(chan struct{}), watches: map[string][]*watch{}}
		if b.client.Tasks.Go(func() { b.follow(s) }) {
			*slot = s
		} else {
			w.end(driver.ErrClosed)
		}
	}
	s.watches[key] = append(s.watches[key], w)
	return s
}

func (b *backend) leave(s *stream, key string, w *watch) {
	b.streams.mu.Lock()
	defer b.streams.mu.Unlock()
	if s.watches[key] = slices.DeleteFunc(s.watches[key], func(other *watch) bool { return other == w }); len(s.watches[key]) == 0 {
		delete(s.watches, key)
	}
}

// follow reads a stream until it fails or has been unused for a while. It does not cancel a
// request when the last watch leaves, because the driver would close the connection.
func (b *backend) follow(s *stream) {
	await, pipeline := ownAwait, bson.A{}
	if b.client.Borrowed() {
		await = borrowedAwait
	}
	if s.key != "" {
		pipeline = bson.A{bson.M{"$match": bson.M{"documentKey._id": s.key}}}
	}
	changes, err := b.client.Watch(b.client.Tasks.Context(), pipeline, await)
	if err != nil {
		b.streams.retire(s, err)
		return
	}
	defer conn.CloseStream(changes)
	close(s.opened)
	for advanced, checked := time.Now(), time.Now(); ; {
		position := changes.ResumeToken()
		ctx, cancel := context.WithTimeout(b.client.Tasks.Context(), await+b.client.Config.Timeout)
		if changes.TryNext(ctx) {
			b.streams.deliver(s, changes.Current)
		} else if changes.Err() != nil || changes.ID() == 0 || time.Since(advanced) > stallLimit {
			err = errWatchEnded
		}
		cancel()
		if !bytes.Equal(position, changes.ResumeToken()) {
			advanced = time.Now()
		}
		if err != nil || time.Since(checked) > await {
			if checked = time.Now(); b.streams.retire(s, err) {
				return
			}
		}
	}
}

func (set *streamSet) deliver(s *stream, event bson.Raw) {
	set.mu.Lock()
	defer set.mu.Unlock()
	key, _ := event.Lookup("documentKey", "_id").StringValueOK()
	for _, w := range s.watches[key] {
		select {
		case w.events <- slices.Clone(event):
		default:
			w.end(errWatchEnded)
		}
	}
}

// retire removes a stream that has failed or has no watches, and reports whether it did.
func (set *streamSet) retire(s *stream, err error) bool {
	set.mu.Lock()
	defer set.mu.Unlock()
	if err == nil && len(s.watches) > 0 {
		return false
	}
	for _, watches := range s.watches {
		for _, w := range watches {
			w.end(err)
		}
	}
	if s == set.narrow {
		set.narrow = nil
	} else {
		set.wide = nil
	}
	return true
}
