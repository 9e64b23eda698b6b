package kvstore_test

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

// A server is a backend's server in memory.
type server struct {
	resolution time.Duration
	watches    bool
	partial    bool
	offset     atomic.Int64 // of its clock

	mu       sync.Mutex
	items    map[string]kvstore.Item
	holder   *kvstore.Holder // of the latest write
	revision int
	changed  chan struct{}
}

// The kinds of server, which are modeled on S3, Kubernetes and MongoDB.
var servers = map[string]func() *server{"polled": polled, "watched": watched, "exact": exact}

func polled() *server {
	return &server{resolution: time.Second, partial: true, items: map[string]kvstore.Item{}, changed: make(chan struct{})}
}

func watched() *server {
	s := polled()
	s.watches, s.partial = true, false
	return s
}

func exact() *server {
	s := watched()
	s.resolution = time.Millisecond
	return s
}

func (s *server) item(key string) kvstore.Item {
	s.mu.Lock()
	defer s.mu.Unlock()
	item := s.items[key]
	item.Key = key
	return item
}

func (s *server) keys() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.items))
}

// replace stores item, or deletes the key if it is nil, provided that old is current.
func (s *server) replace(old kvstore.Item, item *kvstore.Item) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.items[old.Key].Version != old.Version {
		return kvstore.ErrConflict
	}
	delete(s.items, old.Key)
	if item != nil {
		s.revision++
		item.Key, item.Version, item.Modified = old.Key, strconv.Itoa(s.revision), time.Now().Add(time.Duration(s.offset.Load()))
		s.items[old.Key] = *item
	}
	close(s.changed)
	s.changed = make(chan struct{})
	return nil
}

// edit changes an item as another program would.
func (s *server) edit(key string, f func(*kvstore.Item)) {
	for {
		old := s.item(key)
		item := old
		if f(&item); s.replace(old, &item) == nil {
			return
		}
	}
}

// A fault stands between a client and the server. It may call put at any time, and any number of times.
type fault func(ctx context.Context, put func() error) error

// A link is one client's connection.
type link struct {
	*server
	latency    time.Duration // of a round trip
	skew       time.Duration // of its front end's clock
	pool       chan struct{} // if set, limits the messages on the way
	watchError error
	cut        atomic.Bool
	fault      atomic.Pointer[fault]

	gets, puts, watchCalls atomic.Int64
}

func (s *server) link(latency time.Duration) *link { return &link{server: s, latency: latency} }

func (l *link) backend() kvstore.Backend {
	if l.watches {
		return watchingLink{l}
	}
	return l
}

// client returns a client that is closed when the test ends.
func (l *link) client(t *testing.T) *holdfast.Client { return l.clientWith(t, nil) }

func (l *link) clientWith(t *testing.T, o *kvstore.Options) *holdfast.Client {
	c, err := holdfast.New(kvstore.New(l.backend(), o), nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close(context.Background()) })
	return c
}

// failNext applies f to the next write only.
func (l *link) failNext(f fault) {
	l.fault.Store(new(fault(func(ctx context.Context, put func() error) error {
		l.fault.Store(nil)
		return f(ctx, put)
	})))
}

func (l *link) requests() int64 { return l.gets.Swap(0) + l.puts.Swap(0) }

func (l *link) now() time.Time {
	return time.Now().Add(time.Duration(l.offset.Load()) + l.skew).Truncate(l.resolution)
}

// travel waits for half a round trip.
func (l *link) travel(ctx context.Context) error {
	if l.pool != nil {
		l.pool <- struct{}{}
		defer func() { <-l.pool }()
	}
	if l.cut.Load() {
		<-ctx.Done()
	} else if l.latency > 0 {
		backoff.Sleep(ctx, l.latency/2)
	}
	return ctx.Err()
}

func (l *link) Info() kvstore.Info { return kvstore.Info{Name: "test", Resolution: l.resolution} }

func (*link) Key(space kvstore.Space, name string) string { return string(space) + "/" + name }

func (l *link) Get(ctx context.Context, key string) (kvstore.Item, error) {
	l.gets.Add(1)
	if err := l.travel(ctx); err != nil {
		return kvstore.Item{}, err
	}
	item := l.item(key)
	item.Now = l.now()
	return item, l.travel(ctx)
}

func (l *link) Put(ctx context.Context, w kvstore.Write) (kvstore.Item, error) {
	l.puts.Add(1)
	if err := l.travel(ctx); err != nil {
		return kvstore.Item{}, err
	}
	item := kvstore.Item{Data: w.Data}
	if w.KeepForeign {
		item.Foreign = w.Old.Foreign
	}
	put := func() error { return l.replace(w.Old, &item) }
	var err error
	if f := l.fault.Load(); f != nil {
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

func (l *link) Delete(_ context.Context, old kvstore.Item) error { return l.replace(old, nil) }

func (l *link) List(ctx context.Context, space kvstore.Space, cursor string) (kvstore.Page, error) {
	p := kvstore.Page{Now: l.now(), Partial: l.partial}
	for _, key := range l.keys() {
		if key <= cursor || !strings.HasPrefix(key, string(space)+"/") {
			continue
		}
		item := l.item(key)
		if l.partial {
			item.Data = nil
		}
		if p.Items = append(p.Items, item); len(p.Items) == 7 {
			p.Next = key
			break
		}
	}
	return p, ctx.Err()
}

type watchingLink struct{ *link }

func (l watchingLink) Watch(ctx context.Context, key string, changed func(kvstore.Item)) error {
	l.watchCalls.Add(1)
	for version := ""; l.watchError == nil; {
		l.mu.Lock()
		next := l.changed
		l.mu.Unlock()
		if item := l.item(key); item.Version != version && l.travel(ctx) == nil {
			version = item.Version
			changed(item)
		}
		select {
		case <-next:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return l.watchError
}
