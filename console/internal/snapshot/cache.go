package snapshot

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/internal/task"
)

// ErrBusy means that a request was not sent, to spare the store.
var ErrBusy = errors.New("too many different locks are being looked up; try again in a moment")

// A cache shares each result of load, including an error, for ttl. It evicts no entry before
// then, so its size also limits the rate of requests.
type cache[T any] struct {
	tasks *task.Group
	ttl   time.Duration
	size  int
	load  func(ctx context.Context, key string) (T, error)

	// failed selects the results that only those who already wait for them share. It may be nil.
	failed func(Result[T]) bool

	mu      sync.Mutex
	entries map[string]*entry[T]
}

type entry[T any] struct {
	done   chan struct{} // closed once result is set
	result Result[T]
}

// A Result is the outcome of a shared request. Its Value must not be modified.
type Result[T any] struct {
	Value  T
	ReadAt time.Time
	Err    error
}

func newCache[T any](tasks *task.Group, ttl time.Duration, size int, load func(context.Context, string) (T, error)) *cache[T] {
	return &cache[T]{tasks: tasks, ttl: ttl, size: size, load: load, entries: make(map[string]*entry[T])}
}

func (c *cache[T]) get(ctx context.Context, key string) Result[T] {
	e, err := c.entry(key)
	if err != nil {
		return Result[T]{Err: err}
	}
	select {
	case <-e.done:
		return e.result
	case <-ctx.Done():
		return Result[T]{Err: errors.New("the store has not replied yet; try again in a moment")}
	}
}

func (c *cache[T]) entry(key string) (*entry[T], error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.entries, func(_ string, e *entry[T]) bool { return c.expired(e) })
	if e := c.entries[key]; e != nil {
		return e, nil
	}
	if len(c.entries) >= c.size {
		return nil, ErrBusy
	}
	// The request has its own goroutine, so that it outlasts a visitor who leaves.
	e := &entry[T]{done: make(chan struct{})}
	started := c.tasks.Go(func() {
		defer close(e.done)
		ctx, cancel := context.WithTimeout(c.tasks.Context(), readLimit)
		defer cancel()
		e.result.Value, e.result.Err = c.load(ctx, key)
		e.result.ReadAt = time.Now()
	})
	if !started {
		return nil, ErrClosed
	}
	c.entries[key] = e
	return e, nil
}

func (c *cache[T]) forget(key string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.entries, key)
}

func (c *cache[T]) expired(e *entry[T]) bool {
	if !task.IsClosed(e.done) {
		return false
	}
	return time.Since(e.result.ReadAt) >= c.ttl || c.failed != nil && c.failed(e.result)
}
