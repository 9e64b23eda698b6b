package send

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
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// slowBatch is how long a batch can delay the next one.
const slowBatch = 25 * time.Millisecond

// A Batcher combines concurrent calls of one statement. When it is idle, a caller sends
// its own operation at once. Calls that arrive in the meantime form the next batch.
type Batcher struct {
	sender    *Sender
	statement Statement

	mu     sync.Mutex // guards the fields below
	flight *flight    // nil if the batcher is idle
	queue  []*Call
	// concurrent is set if the last batch had several calls. Their callers return together,
	// and the first would take a statement for itself while the others wait.
	concurrent bool
}

// NewBatcher returns a batcher for st.
func (s *Sender) NewBatcher(st Statement) *Batcher { return &Batcher{sender: s, statement: st} }

// A flight is one batch being sent. Calls that arrive during it wait for the next batch.
// It is guarded by Batcher.mu.
type flight struct {
	sending bool        // the sender has a slot and its calls
	limit   *time.Timer // set once a call is held back, because a timer costs a thread wake-up
}

// A batch is a set of queued calls that are sent together. It is canceled when no caller
// is left, and may outlast its flight; see slowBatch.
type batch struct {
	callers int // guarded by Batcher.mu
	cancel  context.CancelFunc
}

// Do runs c. Its result may be read only if the error is nil.
func (b *Batcher) Do(ctx context.Context, c *Call) (err error) {
	s := b.sender
	if err := ctx.Err(); err != nil || s.tasks.Stopped() {
		return s.orClosed(sqlstore.NotSent(err))
	}
	if f := b.enqueue(c, lockerr.Due(ctx)); f != nil {
		defer b.end(f)
		s.Send(ctx, b.statement, []*Call{c}, true, func(_ *Call, e error) { err = e })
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
		return sqlstore.NotSent(cause)
	}
}

// blamePool names the application's full pool in the timeout of a call that has left its batch, and
// so misses the backend's error.
func (s *Sender) blamePool(err error) error {
	if err != context.DeadlineExceeded || s.backend.OwnsPool() || !s.backend.Full() {
		return err
	}
	return fmt.Errorf("all connections of the pool (%d) are in use: %w; give Holdfast a pool of its own", s.backend.PoolSize(), err)
}

// enqueue adds c to the queue, or returns a flight if the caller has a slot to send it.
func (b *Batcher) enqueue(c *Call, due time.Time) *flight {
	b.mu.Lock()
	defer b.mu.Unlock()
	if f := b.flight; f == nil {
		b.flight = &flight{}
		if !b.concurrent && b.sender.gate.tryEnter(b.statement.Rank) {
			b.flight.sending = true
			return b.flight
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
func (b *Batcher) leave(c *Call) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	c.Abandoned.Store(true)
	if c.batch == nil {
		return false
	}
	if c.batch.callers--; c.batch.callers == 0 {
		c.batch.cancel()
	}
	return true
}

// sendQueue waits for a slot, and sends the calls that have arrived by then.
func (b *Batcher) sendQueue() {
	stack.Grow()
	runtime.Gosched() // lets callers that are ready to run join the batch
	if b.sender.gate.enter(b.sender.tasks.Context(), b.statement.Rank) != nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	b.mu.Lock()
	calls := slices.DeleteFunc(b.queue, func(c *Call) bool { return c.Abandoned.Load() })
	b.queue, b.flight.sending, b.concurrent = nil, true, len(calls) > 1
	defer b.end(b.flight)
	current := &batch{callers: len(calls), cancel: cancel}
	var due time.Time
	for _, c := range calls {
		c.batch = current
		due = lockerr.FirstDue(due, c.due)
	}
	b.mu.Unlock()
	b.sender.Send(lockerr.WithDue(ctx, due), b.statement, calls, true, func(c *Call, err error) { c.reply <- err })
}

// end lets the next batch start, unless f has already ended.
func (b *Batcher) end(f *flight) {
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
