package sqlstore

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/stack"
)

// slowBatch is how long a batch can delay the next one.
const slowBatch = 25 * time.Millisecond

// A batcher combines concurrent calls of one statement. When it is idle, a caller sends
// its own operation at once. Calls that arrive in the meantime form the next batch.
type batcher struct {
	sender    *sender
	statement statement

	mu     sync.Mutex // guards the fields below
	flight *flight    // nil if the batcher is idle
	queue  []*call
	// concurrent is set if the last batch had several calls. Their callers return together,
	// and the first would take a statement for itself while the others wait.
	concurrent bool
}

// newBatcher returns a batcher for st.
func (s *sender) newBatcher(st statement) *batcher { return &batcher{sender: s, statement: st} }

// A flight is one batch being sent. Calls that arrive during it wait for the next batch.
// It is guarded by batcher.mu.
type flight struct {
	sending bool        // the sender has a slot and its calls
	limit   *time.Timer // set once a call is held back, because a timer costs a thread wake-up
}

// A batch is a set of queued calls that are sent together. It is canceled when no caller
// is left, and may outlast its flight; see slowBatch.
type batch struct {
	callers int // guarded by batcher.mu
	cancel  context.CancelFunc
}

// do runs c. Its result may be read only if the error is nil.
func (b *batcher) do(ctx context.Context, c *call) (err error) {
	s := b.sender
	if err := ctx.Err(); err != nil || s.tasks.Stopped() {
		return s.orClosed(notSent(err))
	}
	if f := b.enqueue(c, lockerr.Due(ctx)); f != nil {
		defer b.end(f)
		s.send(ctx, b.statement, []*call{c}, true, func(_ *call, e error) { err = e })
		return err
	}
	select {
	case err = <-c.reply:
		b.leave(c)
		return err
	case <-s.tasks.Context().Done():
		return driver.ErrClosed
	case <-ctx.Done():
		cause := s.blamePool(ctx.Err())
		if b.leave(c) {
			return fmt.Errorf("%w: %w", driver.ErrUnknown, cause)
		}
		return notSent(cause)
	}
}

// blamePool names the application's full pool in the timeout of a call that has left its batch, and
// so misses the backend's error.
func (s *sender) blamePool(err error) error {
	if err != context.DeadlineExceeded || s.backend.OwnsPool() || !s.backend.Full() {
		return err
	}
	return fmt.Errorf("all connections of the pool (%d) are in use: %w; give Holdfast a pool of its own", s.backend.PoolSize(), err)
}

// enqueue adds c to the queue, or returns a flight if the caller has a slot to send it.
func (b *batcher) enqueue(c *call, due time.Time) *flight {
	b.mu.Lock()
	defer b.mu.Unlock()
	if f := b.flight; f == nil {
		b.flight = &flight{}
		if !b.concurrent {
			select {
			case b.sender.slots <- struct{}{}:
				b.flight.sending = true
				return b.flight
			default:
			}
		}
		b.sender.tasks.Go(b.sendQueue)
	} else if f.sending && f.limit == nil {
		f.limit = time.AfterFunc(slowBatch, func() { b.end(f) })
	}
	c.due, c.reply = due, make(chan error, 1)
	b.queue = append(b.queue, c)
	return nil
}

// leave ends the wait for c, and reports whether c may have been sent.
func (b *batcher) leave(c *call) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	c.abandoned.Store(true)
	if c.batch == nil {
		return false
	}
	if c.batch.callers--; c.batch.callers == 0 {
		c.batch.cancel()
	}
	return true
}

// sendQueue waits for a slot, and sends the calls that have arrived by then.
func (b *batcher) sendQueue() {
	stack.Grow()
	runtime.Gosched() // lets callers that are ready to run join the batch
	if take(b.sender.tasks.Context(), b.sender.slots) != nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	b.mu.Lock()
	calls := slices.DeleteFunc(b.queue, func(c *call) bool { return c.abandoned.Load() })
	b.queue, b.flight.sending, b.concurrent = nil, true, len(calls) > 1
	defer b.end(b.flight)
	current := &batch{callers: len(calls), cancel: cancel}
	var due time.Time
	for _, c := range calls {
		c.batch = current
		due = lockerr.FirstDue(due, c.due)
	}
	b.mu.Unlock()
	b.sender.send(lockerr.WithDue(ctx, due), b.statement, calls, true, func(c *call, err error) { c.reply <- err })
}

// end lets the next batch start, unless f has already ended.
func (b *batcher) end(f *flight) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.flight != f {
		return
	}
	if f.limit != nil {
		f.limit.Stop()
	}
	if b.flight = nil; len(b.queue) > 0 {
		b.flight = &flight{}
		b.sender.tasks.Go(b.sendQueue)
	}
}
