package sqlstore

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// slowBatch is how long a batch can delay the next one.
const slowBatch = 25 * time.Millisecond

// A batcher combines concurrent calls of one statement. When it is idle, a caller sends
// its own operation at once. Calls that arrive in the meantime form the next batch.
type batcher struct {
	store     *Store
	statement statement

	mu    sync.Mutex // guards the fields below
	busy  bool       // a sender will call next
	queue []*call
}

// A batch is a set of queued calls in flight. It is canceled when no caller is left.
type batch struct {
	callers int // guarded by batcher.mu
	cancel  context.CancelFunc
}

// do runs c. Its result may be read only if the error is nil.
func (b *batcher) do(ctx context.Context, c *call) (err error) {
	s := b.store
	if err := ctx.Err(); err != nil || s.ctx.Err() != nil {
		return s.orClosed(notSent(err))
	}
	if !b.enqueue(c) {
		b.send(ctx, []*call{c}, func(_ *call, e error) { err = e })
		return err
	}
	select {
	case err = <-c.reply:
		b.leave(c)
		return err
	case <-s.ctx.Done():
		return driver.ErrClosed
	case <-ctx.Done():
		if b.leave(c) {
			return fmt.Errorf("%w: %w", driver.ErrUnknown, ctx.Err())
		}
		return notSent(ctx.Err())
	}
}

// enqueue adds c to the queue, or returns false if the caller has a slot to send it.
func (b *batcher) enqueue(c *call) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.busy {
		b.busy = true
		select {
		case b.store.slots <- struct{}{}:
			return false
		default:
			b.store.start(b.sendQueue)
		}
	}
	c.reply = make(chan error, 1)
	b.queue = append(b.queue, c)
	return true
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
	if take(b.store.ctx, b.store.slots) != nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	b.mu.Lock()
	calls := slices.DeleteFunc(b.queue, func(c *call) bool { return c.abandoned.Load() })
	b.queue = nil
	current := &batch{callers: len(calls), cancel: cancel}
	for _, c := range calls {
		c.batch = current
	}
	b.mu.Unlock()
	b.send(ctx, calls, func(c *call, err error) { c.reply <- err })
}

// send sends calls with the caller's slot, and then lets the next batch start.
func (b *batcher) send(ctx context.Context, calls []*call, done func(*call, error)) {
	slow := time.AfterFunc(slowBatch, b.next)
	b.store.send(ctx, b.statement, calls, true, done)
	if slow.Stop() {
		b.next()
	}
}

func (b *batcher) next() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.busy = len(b.queue) > 0; b.busy {
		b.store.start(b.sendQueue)
	}
}
