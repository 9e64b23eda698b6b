package transport

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/stack"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// A batcher limits the requests in flight to one server. Each request needs a permit.
// A call that gets a permit is sent at once, from its caller's goroutine. Calls that arrive
// while all permits are in use are queued and then sent together, like a group commit. A
// busy program thus shares round trips and script calls, and an idle one never waits.
//
// A request that ends while calls are queued passes its permit to a new goroutine, which
// sends batches until the queue is empty. If the client ignores deadlines, such a goroutine
// sends single calls too.
//
// Renewals need permits too, so the permits also limit the number of connections.
type batcher struct {
	transport   *Transport
	node        *Node
	replication replication

	mu           sync.Mutex      // guards the fields below
	free         int             // unused permits
	reservations []chan struct{} // blocked calls of reserve; each has capacity 1
	queue        []*pendingCall
	lastSize     int  // of the latest batch
	queueSkipped bool // the last permit went to a reservation although calls were queued
}

// A pendingCall is a call that is waiting for a permit or for the reply to its batch.
type pendingCall struct {
	call Call
	ctx  context.Context
	done chan Result // capacity 1

	// resumed is set, under batcher.mu, when the call joins a batch. It counts the callers
	// of that batch that are still blocked.
	resumed *sync.WaitGroup
}

var pendingCalls = sync.Pool{New: func() any { return &pendingCall{done: make(chan Result, 1)} }}

const (
	// MaxInFlight is the number of permits of a batcher. The server runs one batch while the
	// client prepares the other. More permits would only make the batches smaller.
	MaxInFlight = 2
	// maxBatchSize keeps a batch from blocking the server for much more than a millisecond.
	maxBatchSize = 128
	// minSplitSize is the size up to which a batch is not worth dividing.
	minSplitSize = 16
)

func newBatcher(t *Transport, n *Node, r replication) *batcher {
	return &batcher{transport: t, node: n, replication: r, free: MaxInFlight}
}

// run runs c, as part of a batch if no permit is free. It returns by the deadline of ctx.
func (b *batcher) run(ctx context.Context, c Call) Result {
	b.mu.Lock()
	permitted := b.free > 0
	if permitted {
		b.free--
	}
	if permitted && b.transport.honorsDeadline {
		b.mu.Unlock()
		defer b.release()
		return b.execSingle(ctx, c)
	}
	p := pendingCalls.Get().(*pendingCall)
	p.ctx, p.call = ctx, c
	b.queue = append(b.queue, p)
	b.mu.Unlock()
	if permitted {
		b.release() // starts a goroutine for p
	}
	var closed <-chan struct{}
	if !b.transport.honorsDeadline {
		closed = b.transport.tasks.Context().Done()
	}
	select {
	case result := <-p.done:
		p.resumed.Done()
		p.ctx, p.call, p.resumed = nil, Call{}, nil
		pendingCalls.Put(p)
		return result
	case <-ctx.Done():
		if b.withdraw(p) {
			return Result{Err: rediserr.Queued(ctx.Err())}
		}
		return Result{Err: ctx.Err()}
	case <-closed:
		b.withdraw(p)
		return Result{Err: driver.ErrClosed}
	}
}

// execSingle runs c. The connection is not shared with other calls, so it can be interrupted.
func (b *batcher) execSingle(ctx context.Context, c Call) Result {
	conns := b.transport.conns
	ctx = conns.track(ctx, c)
	defer conns.untrack(ctx)
	if b.replication.replicas == 0 {
		return c.Exec(ctx, b.node.rdb)
	}
	return execAll(ctx, b.node.rdb, []Call{c}, b.replication)[0]
}

// reserve obtains a permit for an unbatched request, which must then call release. It
// returns false if ctx ends first. Reservations go ahead of queued calls, because they
// are usually rare and take no longer than a full batch. If both kinds keep waiting,
// they alternate.
func (b *batcher) reserve(ctx context.Context) bool {
	b.mu.Lock()
	if b.free > 0 {
		b.free--
		b.mu.Unlock()
		return true
	}
	ready := make(chan struct{}, 1)
	b.reservations = append(b.reservations, ready)
	b.mu.Unlock()
	select {
	case <-ready:
		return true
	case <-ctx.Done():
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	i := slices.Index(b.reservations, ready)
	if i >= 0 {
		b.reservations = slices.Delete(b.reservations, i, i+1)
	}
	return i < 0 // the permit arrived just as ctx ended
}

// reserveOrBypass is like reserve, but proceeds without a permit after an eighth of the
// remaining time. Stalled requests therefore cannot block renewals or queries.
func (b *batcher) reserveOrBypass(ctx context.Context) (release func()) {
	remaining := task.Timeout
	if deadline, ok := ctx.Deadline(); ok {
		remaining = time.Until(deadline)
	}
	waitCtx, cancel := context.WithTimeout(ctx, remaining/8)
	defer cancel()
	if b.reserve(waitCtx) {
		return b.release
	}
	return func() {}
}

// release returns a permit.
func (b *batcher) release() {
	for {
		batch := b.passPermit()
		if batch == nil || b.transport.tasks.Go(func() { b.drain(batch) }) {
			return
		}
		failClosed(batch)
	}
}

func failClosed(batch []*pendingCall) {
	for _, p := range batch {
		p.done <- Result{Err: driver.ErrClosed}
	}
}

// passPermit gives the caller's permit to a reservation or frees it, unless it returns a
// batch, which the caller must then send with that permit.
func (b *batcher) passPermit() (batch []*pendingCall) {
	b.mu.Lock()
	defer b.mu.Unlock()
	n := min(len(b.queue), maxBatchSize)
	if len(b.reservations) > 0 && (n == 0 || !b.queueSkipped) {
		b.reservations[0] <- struct{}{}
		b.reservations = b.reservations[1:]
		b.queueSkipped = n > 0
		return nil
	}
	b.queueSkipped = false
	if n == 0 {
		b.free++
		b.queue = nil // the array still refers to earlier calls
		return nil
	}
	// Client and server work at the same time only if the batches have similar sizes.
	n = min(n, max(minSplitSize, (len(b.queue)+b.lastSize+1)/2))
	batch, b.queue, b.lastSize = b.queue[:n:n], b.queue[n:], n
	resumed := new(sync.WaitGroup)
	resumed.Add(n)
	for _, p := range batch {
		p.resumed = resumed
	}
	return batch
}

// withdraw is called when the caller of p stops waiting. It reports whether p was still
// queued. Otherwise p is in a batch, and may still be sent.
func (b *batcher) withdraw(p *pendingCall) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if p.resumed != nil {
		p.resumed.Done()
		return false
	}
	i := slices.Index(b.queue, p)
	b.queue = slices.Delete(b.queue, i, i+1)
	return true
}

// drain sends batch, and further batches for as long as it keeps the permit.
func (b *batcher) drain(batch []*pendingCall) {
	stack.Grow()
	for ; batch != nil; batch = b.passPermit() {
		if b.transport.tasks.Stopped() {
			failClosed(batch)
		} else {
			b.flush(batch)
		}
	}
}

// flush sends a batch. Several calls use the context with the latest deadline, but ignore
// its cancellation.
func (b *batcher) flush(batch []*pendingCall) {
	ctx := batch[0].ctx
	if len(batch) == 1 {
		batch[0].done <- b.execSingle(ctx, batch[0].call)
		return
	}
	b.node.concurrent.Store(true)
	deadline, limited := ctx.Deadline()
	for _, p := range batch {
		if d, ok := p.ctx.Deadline(); limited && (!ok || d.After(deadline)) {
			ctx, deadline, limited = p.ctx, d, ok
		}
	}
	ctx = context.WithoutCancel(ctx)
	if limited {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, deadline)
		defer cancel()
	}
	resumed := batch[0].resumed
	b.execBatch(ctx, batch)
	// Callers often send their next request at once. It should join the next batch instead
	// of taking this permit for itself.
	resumed.Wait()
}
