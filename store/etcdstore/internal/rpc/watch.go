package rpc

import (
	"context"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc"

	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/task"
)

// minStreamLife turns watches that keep failing into polling at this interval.
const minStreamLife = 500 * time.Millisecond

// A watcher runs all watches of a Client on one stream.
type watcher struct {
	mu     sync.Mutex // guards the fields below and those of its streams and watches
	stream *watchStream
	lastID int64
}

type watchStream struct {
	conn    *grpc.ClientConn
	cancel  context.CancelFunc
	watches map[int64]*Watch
	outbox  []*pb.WatchRequest
	wake    chan struct{} // signals that outbox has requests
	unused  *time.Timer   // ends the stream some time after the latest Stop; may be nil
}

// A Watch waits for the next change of a key, or collects the deletions in a range.
type Watch struct {
	Started chan int64    // receives the revision after which changes are seen
	Done    chan struct{} // closed when the key has changed or the watch has failed
	Change  *mvccpb.Event // the change, or nil after a failure; valid once Done is closed
	Deleted chan struct{} // signals that Deletions has keys; nil for a single key

	client  *Client
	stream  *watchStream
	last    *mvccpb.KeyValue // a write that only gives it another lease is no change; may be nil
	id      int64
	started bool
	deleted []*mvccpb.KeyValue
}

// Watch starts a watch without blocking. The caller must stop it.
func (c *Client) Watch(key []byte) *Watch { return c.watch(&pb.WatchCreateRequest{Key: key}, nil, nil) }

// WatchValue is like Watch, but ignores writes that leave kv the Same.
func (c *Client) WatchValue(kv *mvccpb.KeyValue) *Watch {
	return c.watch(&pb.WatchCreateRequest{Key: kv.Key}, kv, nil)
}

// WatchDeletions is like Watch for a range. The watch ends only if it fails or is stopped.
func (c *Client) WatchDeletions(key, end []byte) *Watch {
	filters := []pb.WatchCreateRequest_FilterType{pb.WatchCreateRequest_NOPUT}
	return c.watch(&pb.WatchCreateRequest{Key: key, RangeEnd: end, Filters: filters}, nil, make(chan struct{}, 1))
}

func (c *Client) watch(r *pb.WatchCreateRequest, last *mvccpb.KeyValue, deleted chan struct{}) *Watch {
	all, conn := &c.watches, c.conn(c.connIndex.Load())
	w := &Watch{Started: make(chan int64, 1), Done: make(chan struct{}), Deleted: deleted, client: c, last: last}
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.stream != nil && all.stream.conn != conn {
		all.stream.cancel()
		all.stream = nil
	}
	if all.stream == nil {
		ctx, cancel := context.WithCancel(*c.authCtx.Load())
		s := &watchStream{conn: conn, cancel: cancel, watches: map[int64]*Watch{}, wake: make(chan struct{}, 1)}
		if w.stream = s; !c.tasks.Go(func() { c.runWatches(ctx, s) }) {
			close(w.Done)
			return w
		}
		all.stream = s
	}
	all.lastID++
	w.stream, w.id, r.WatchId = all.stream, all.lastID, all.lastID
	w.stream.watches[w.id] = w
	w.stream.post(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: r}})
	return w
}

// Deletions returns the keys that were deleted since the last call. The ModRevision of each
// is the revision of its deletion.
func (w *Watch) Deletions() (kvs []*mvccpb.KeyValue) {
	w.client.watches.mu.Lock()
	defer w.client.watches.mu.Unlock()
	kvs, w.deleted = w.deleted, nil
	return kvs
}

// Current reports whether w has started on the connection in use. If not, it ends the
// stream, so the caller must have given w time to start.
func (w *Watch) Current() bool {
	c := w.client
	c.watches.mu.Lock()
	defer c.watches.mu.Unlock()
	ok := w.started && w.stream.conn == c.conn(c.connIndex.Load())
	if !ok {
		w.stream.cancel()
	}
	return ok
}

// Stop ends the watch.
func (w *Watch) Stop() {
	w.client.watches.mu.Lock()
	defer w.client.watches.mu.Unlock()
	delete(w.stream.watches, w.id)
	w.stream.post(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CancelRequest{CancelRequest: &pb.WatchCancelRequest{WatchId: w.id}}})
	switch c, s := w.client, w.stream; {
	case c.maxUnused == 0:
	case s.unused == nil:
		s.unused = time.AfterFunc(c.maxUnused, func() { c.watches.endIfUnused(s) })
	default:
		s.unused.Reset(c.maxUnused)
	}
}

func (all *watcher) endIfUnused(s *watchStream) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.stream == s && len(s.watches) == 0 {
		all.stream = nil // A new watch gets a new stream.
		s.cancel()
	}
}

func (s *watchStream) post(r *pb.WatchRequest) {
	s.outbox = append(s.outbox, r)
	task.Signal(s.wake)
}

// runWatches serves s until it fails, and then ends its watches.
func (c *Client) runWatches(ctx context.Context, s *watchStream) {
	all, earliestEnd := &c.watches, time.Now().Add(minStreamLife)
	if stream, err := pb.NewWatchClient(s.conn).Watch(ctx); err == nil {
		c.tasks.Go(func() { all.send(ctx, s, stream) })
		all.receive(s, stream)
	}
	s.cancel()
	backoff.Sleep(c.ctx, time.Until(earliestEnd))
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.stream == s {
		all.stream = nil
	}
	for _, w := range s.watches {
		close(w.Done)
	}
}

func (all *watcher) send(ctx context.Context, s *watchStream, stream pb.Watch_WatchClient) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.wake:
		}
		all.mu.Lock()
		requests := s.outbox
		s.outbox = nil
		all.mu.Unlock()
		for _, r := range requests {
			if stream.Send(r) != nil {
				return // Recv fails too.
			}
		}
	}
}

func (all *watcher) receive(s *watchStream, stream pb.Watch_WatchClient) {
	for {
		reply, err := stream.Recv()
		if err != nil || reply.Created && reply.Canceled { // as when the stream's auth token has expired
			return
		}
		all.mu.Lock()
		switch w := s.watches[reply.WatchId]; {
		case w == nil:
		case reply.Created && !w.started:
			w.started = true
			w.Started <- reply.Header.GetRevision()
		case w.Deleted != nil && !reply.Canceled:
			for _, event := range reply.Events {
				w.deleted = append(w.deleted, event.Kv)
			}
			task.Signal(w.Deleted)
		default:
			for _, event := range reply.Events {
				if w.last == nil || !Same(event.Kv, w.last) {
					w.Change = event
				}
			}
			if reply.Canceled || w.Change != nil {
				delete(s.watches, w.id)
				close(w.Done)
			}
		}
		all.mu.Unlock()
	}
}
