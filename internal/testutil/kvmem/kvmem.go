// Package kvmem is a backend of kvstore in memory, with faults, for tests in virtual time.
package kvmem

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

// A Server is a backend's server in memory.
type Server struct {
	Resolution time.Duration
	Watches    bool
	Partial    bool
	Offset     atomic.Int64 // of its clock

	// Recreates makes a conditional write succeed on an absent key, as on MinIO.
	Recreates bool
	// Amazon makes the server round its times up, and give an old time for an absent key.
	Amazon bool

	// Bandwidth, if set, limits the bytes a second of all links together, so a crowd slows the server down.
	Bandwidth int
	Bytes     atomic.Int64 // of the records that were sent either way

	mu        sync.Mutex
	items     map[string]kvstore.Item
	holder    *kvstore.Holder // of the latest write
	revision  int
	throttled time.Time // until then
	stalled   time.Time // until then
	down      time.Time // until then
	busy      time.Time // until then, with the records on their way
	changed   chan struct{}
}

// Polled returns a server like S3.
func Polled() *Server {
	return &Server{Resolution: time.Second, Partial: true, items: map[string]kvstore.Item{}, changed: make(chan struct{})}
}

// Watched returns a server like Kubernetes.
func Watched() *Server {
	s := Polled()
	s.Watches, s.Partial = true, false
	return s
}

// Exact returns a server like MongoDB.
func Exact() *Server {
	s := Watched()
	s.Resolution = time.Millisecond
	return s
}

// Item returns the content of a key.
func (s *Server) Item(key string) kvstore.Item {
	s.mu.Lock()
	defer s.mu.Unlock()
	item := s.items[key]
	item.Key = key
	return item
}

// Holder returns what the latest write has shown to other libraries.
func (s *Server) Holder() *kvstore.Holder {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.holder
}

// Throttle makes the server ask for retries, from now on for d.
func (s *Server) Throttle(d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.throttled = time.Now().Add(d)
}

// Stall holds back all requests and replies, from now on for d.
func (s *Server) Stall(d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stalled = time.Now().Add(d)
}

// Disconnect makes all requests, replies and watches fail, from now on for d.
func (s *Server) Disconnect(d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.down = time.Now().Add(d)
	close(s.changed)
	s.changed = make(chan struct{})
}

// Keys returns all keys in order.
func (s *Server) Keys() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.items))
}

// Replace stores item, or deletes the key if it is nil, provided that old is current.
func (s *Server) Replace(old kvstore.Item, item *kvstore.Item) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if current, exists := s.items[old.Key]; current.Version != old.Version && (exists || !s.Recreates) {
		return kvstore.ErrConflict
	}
	delete(s.items, old.Key)
	if item != nil {
		s.revision++
		item.Key, item.Version, item.Modified = old.Key, strconv.Itoa(s.revision), time.Now().Add(time.Duration(s.Offset.Load()))
		s.items[old.Key] = *item
	}
	close(s.changed)
	s.changed = make(chan struct{})
	return nil
}

// Edit changes an item as another program would.
func (s *Server) Edit(key string, f func(*kvstore.Item)) {
	for {
		old := s.Item(key)
		item := old
		if f(&item); s.Replace(old, &item) == nil {
			return
		}
	}
}

// A Fault stands between a client and the server. It may call put at any time, and any number of times.
type Fault func(ctx context.Context, put func() error) error

// A Link is one client's connection.
type Link struct {
	*Server
	Latency    atomic.Int64  // of a round trip
	Skew       time.Duration // of its front end's clock
	Pool       chan struct{} // if set, limits the messages on the way
	WatchError error
	Cut        atomic.Bool
	Fault      atomic.Pointer[Fault]

	Gets, Puts, WatchCalls, OpenWatches atomic.Int64
}

// Link returns a connection with the given round trip.
func (s *Server) Link(latency time.Duration) *Link {
	l := &Link{Server: s}
	l.Latency.Store(int64(latency))
	return l
}

// Backend returns l, as a kvstore.Watcher if the server has watches.
func (l *Link) Backend() kvstore.Backend {
	if l.Watches {
		return watchingLink{l}
	}
	return l
}

// Client returns a client that is closed when the test ends.
func (l *Link) Client(t *testing.T) *holdfast.Client { return l.ClientWith(t, nil) }

// ClientWith is like Client, with options.
func (l *Link) ClientWith(t *testing.T, o *kvstore.Options) *holdfast.Client {
	c, err := holdfast.New(kvstore.New(l.Backend(), o), nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close(context.Background()) })
	return c
}

// Store is like Client, for calls of the driver.
func (l *Link) Store(t *testing.T) *kvstore.Store {
	s := kvstore.New(l.Backend(), nil)
	t.Cleanup(func() { _ = s.Close(context.Background()) })
	return s
}

// FailNext applies f to the next write only.
func (l *Link) FailNext(f Fault) {
	l.Fault.Store(new(Fault(func(ctx context.Context, put func() error) error {
		l.Fault.Store(nil)
		return f(ctx, put)
	})))
}

// Requests returns the number of reads and writes since its last call.
func (l *Link) Requests() int64 { return l.Gets.Swap(0) + l.Puts.Swap(0) }

func (l *Link) now() time.Time {
	if l.Amazon {
		return l.dated(time.Second)
	}
	return l.dated(0)
}

func (l *Link) dated(shift time.Duration) time.Time {
	return time.Now().Add(time.Duration(l.Offset.Load()) + l.Skew + shift).Truncate(l.Resolution)
}

// arrive brings a request to the server, which may refuse it.
func (l *Link) arrive(ctx context.Context) error {
	err := l.travel(ctx)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil && time.Now().Before(l.throttled) {
		return fmt.Errorf("%w %w: too many requests", driver.ErrRefused, driver.ErrTemporary)
	}
	return err
}

// travel waits for half a round trip.
func (l *Link) travel(ctx context.Context) error {
	if l.Pool != nil {
		l.Pool <- struct{}{}
		defer func() { <-l.Pool }()
	}
	if l.Cut.Load() {
		<-ctx.Done()
	} else {
		backoff.Sleep(ctx, time.Duration(l.Latency.Load())/2)
	}
	l.mu.Lock()
	stalled, down := l.stalled, l.down
	l.mu.Unlock()
	if backoff.Sleep(ctx, time.Until(stalled)); time.Now().Before(down) {
		return io.ErrUnexpectedEOF
	}
	return ctx.Err()
}

// carry waits until the server has had the time for a record, and for all before it.
func (s *Server) carry(ctx context.Context, record []byte) {
	s.Bytes.Add(int64(len(record)))
	if s.Bandwidth == 0 {
		return
	}
	s.mu.Lock()
	wait := max(time.Until(s.busy), 0) + time.Duration(len(record))*time.Second/time.Duration(s.Bandwidth)
	s.busy = time.Now().Add(wait)
	s.mu.Unlock()
	backoff.Sleep(ctx, wait)
}

// Info implements kvstore.Backend.
func (l *Link) Info() kvstore.Info {
	info := kvstore.Info{Name: "test", Resolution: l.Resolution}
	if l.Amazon {
		info.AbsentLag, info.RoundsUp = 2*time.Second, true
	}
	return info
}

// Key implements kvstore.Backend.
func (*Link) Key(space kvstore.Space, name string) string { return string(space) + "/" + name }

// Get implements kvstore.Backend.
func (l *Link) Get(ctx context.Context, key string) (kvstore.Item, error) {
	l.Gets.Add(1)
	if err := l.arrive(ctx); err != nil {
		return kvstore.Item{}, err
	}
	item := l.Item(key)
	if item.Now = l.now(); l.Amazon && item.Version == "" {
		item.Now = l.dated(-900 * time.Millisecond)
	}
	l.carry(ctx, item.Data)
	return item, l.travel(ctx)
}

// Put implements kvstore.Backend.
func (l *Link) Put(ctx context.Context, w kvstore.Write) (kvstore.Item, error) {
	if l.Recreates && w.Cached {
		if item, err := l.Get(ctx, w.Old.Key); err != nil || item.Version != w.Old.Version {
			return kvstore.Item{}, cmp.Or(err, kvstore.ErrConflict)
		}
	}
	l.Puts.Add(1)
	l.carry(ctx, w.Data)
	if err := l.arrive(ctx); err != nil {
		return kvstore.Item{}, err
	}
	item := kvstore.Item{Data: w.Data}
	if w.KeepForeign {
		item.Foreign = w.Old.Foreign
	}
	put := func() error { return l.Replace(w.Old, &item) }
	var err error
	if f := l.Fault.Load(); f != nil {
		err = (*f)(ctx, put)
	} else {
		err = put()
	}
	now := l.now()
	if err := l.travel(ctx); err != nil {
		return kvstore.Item{}, err
	}
	if err != nil {
		return kvstore.Item{}, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.holder, item.Now = w.Holder, now
	return item, nil
}

// Delete implements kvstore.Backend.
func (l *Link) Delete(_ context.Context, old kvstore.Item) error { return l.Replace(old, nil) }

// List implements kvstore.Backend.
func (l *Link) List(ctx context.Context, space kvstore.Space, cursor string) (kvstore.Page, error) {
	if err := l.arrive(ctx); err != nil {
		return kvstore.Page{}, err
	}
	p := kvstore.Page{Now: l.now(), Partial: l.Partial}
	for _, key := range l.Keys() {
		if key <= cursor || !strings.HasPrefix(key, string(space)+"/") {
			continue
		}
		item := l.Item(key)
		if l.Partial {
			item.Data = nil
		}
		if p.Items = append(p.Items, item); len(p.Items) == 7 {
			p.Next = key
			break
		}
	}
	return p, l.travel(ctx)
}

type watchingLink struct{ *Link }

func (l watchingLink) Watch(ctx context.Context, key string, changed func(kvstore.Item)) error {
	l.WatchCalls.Add(1)
	l.OpenWatches.Add(1)
	defer l.OpenWatches.Add(-1)
	for version := ""; l.WatchError == nil; {
		l.mu.Lock()
		next, down := l.changed, l.down
		l.mu.Unlock()
		if time.Now().Before(down) {
			return io.ErrUnexpectedEOF
		}
		if item := l.Item(key); item.Version != version && l.travel(ctx) == nil {
			version = item.Version
			l.carry(ctx, item.Data)
			changed(item)
		}
		select {
		case <-next:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return l.WatchError
}
