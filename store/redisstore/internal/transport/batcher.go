package transport

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/task"
)

// A batcher limits the requests in flight to one server. Each request needs a permit.
// A call that gets a permit is sent at once. Calls that arrive while all permits are in
// use are queued and then sent as one pipeline, like a group commit. A busy program thus
// shares round trips and system calls, and an idle one never waits.
//
// A batcher has no goroutine of its own. A finished request passes its permit to a queued
// call, the leader of the next batch. A batch of several calls is flushed in a new
// goroutine, because its leader may be canceled before the replies arrive.
//
// Renewals need permits too, so the permits also limit the number of connections.
type batcher struct {
	tasks       *task.Group
	rdb         redis.UniversalClient
	replication replication

	mu           sync.Mutex      // guards the fields below
	free         int             // unused permits
	reservations []chan struct{} // blocked calls of reserve; each has capacity 1
	queue        []*pendingCall
	queueSkipped bool // the last permit went to a reservation although calls were queued
}

// A pendingCall is a call that is waiting for a permit.
type pendingCall struct {
	call     Call
	result   Result
	ctx      context.Context
	lead     chan []*pendingCall // receives the batch that this call leads, itself first; capacity 1
	done     chan struct{}       // closed when result is set
	canceled bool                // canceled after joining another call's batch; guarded by batcher.mu
}

const (
	// MaxInFlight is the number of permits per server. Of a budget of five connections, it
	// leaves one for pub/sub and one for slot map reloads and reserveOrBypass.
	MaxInFlight = 3
	// maxInFlightWithReplicas applies to each of the two batchers that a node has if grants
	// wait for replicas.
	maxInFlightWithReplicas = 2
	// maxBatchSize keeps a batch from blocking the server for much more than a millisecond.
	// A script takes tens of microseconds.
	maxBatchSize = 64
)

func newBatcher(tasks *task.Group, rdb redis.UniversalClient, r replication, permits int) *batcher {
	return &batcher{tasks: tasks, rdb: rdb, replication: r, free: permits}
}

// run runs c, as part of a batch if no permit is free.
func (b *batcher) run(ctx context.Context, c Call, conns *connTracker) Result {
	b.mu.Lock()
	if b.free > 0 {
		b.free--
		b.mu.Unlock()
		return b.runSingle(ctx, c, conns)
	}
	p := &pendingCall{call: c, ctx: ctx, lead: make(chan []*pendingCall, 1), done: make(chan struct{})}
	b.queue = append(b.queue, p)
	b.mu.Unlock()
	for {
		select {
		case batch := <-p.lead:
			if len(batch) == 1 {
				return b.runSingle(ctx, c, conns)
			}
			if !b.tasks.Go(func() { b.flush(ctx, batch) }) {
				b.flush(ctx, batch)
			}
		case <-p.done:
			return p.result
		case <-ctx.Done():
			return Result{Err: b.cancel(ctx, p)}
		}
	}
}

// runSingle runs c and releases the caller's permit. The connection is not shared with
// other calls, so it can be interrupted.
func (b *batcher) runSingle(ctx context.Context, c Call, conns *connTracker) Result {
	defer b.release()
	ctx = conns.track(ctx, c)
	defer conns.untrack(ctx)
	if b.replication.replicas == 0 {
		return c.Exec(ctx, b.rdb)
	}
	return execAll(ctx, b.rdb, []Call{c}, b.replication)[0]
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
	b.mu.Lock()
	defer b.mu.Unlock()
	b.passPermit()
}

// passPermit gives a permit to a reservation or to the next batch, or frees it. A batch
// uses its leader's deadline, so the call with the latest deadline leads. The caller
// must hold b.mu.
func (b *batcher) passPermit() {
	n := min(len(b.queue), maxBatchSize)
	if len(b.reservations) > 0 && (n == 0 || !b.queueSkipped) {
		b.reservations[0] <- struct{}{}
		b.reservations = b.reservations[1:]
		b.queueSkipped = n > 0
		return
	}
	b.queueSkipped = false
	if n == 0 {
		b.free++
		return
	}
	batch := b.queue[:n:n]
	b.queue = b.queue[n:]
	for i, p := range batch {
		if p.hasLaterDeadline(batch[0]) {
			batch[0], batch[i] = p, batch[0]
		}
	}
	batch[0].lead <- batch
}

func (p *pendingCall) hasLaterDeadline(q *pendingCall) bool {
	deadline, ok := q.ctx.Deadline()
	pDeadline, pOK := p.ctx.Deadline()
	return ok && (!pOK || pDeadline.After(deadline))
}

// cancel withdraws p after its context has ended. If p is already in another call's
// batch, it may still be sent.
func (b *batcher) cancel(ctx context.Context, p *pendingCall) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if i := slices.Index(b.queue, p); i >= 0 {
		b.queue = append(b.queue[:i:i], b.queue[i+1:]...)
		return rediserr.Queued(ctx.Err())
	}
	select {
	case batch := <-p.lead: // the rest of the batch needs a new leader
		b.requeue(batch[1:])
		return rediserr.Queued(ctx.Err())
	default:
		p.canceled = true
		return ctx.Err()
	}
}

// requeue returns the remaining calls of a batch to the front of the queue and passes
// the permit on. The caller must hold b.mu.
func (b *batcher) requeue(batch []*pendingCall) {
	batch = slices.DeleteFunc(batch, func(p *pendingCall) bool { return p.canceled })
	b.queue = append(batch, b.queue...)
	b.passPermit()
}

// flush sends a batch in one round trip and releases the permit. It uses the deadline of
// ctx but ignores its cancellation.
func (b *batcher) flush(ctx context.Context, batch []*pendingCall) {
	defer b.release()
	deadline, ok := ctx.Deadline()
	ctx = context.WithoutCancel(ctx)
	if ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, deadline)
		defer cancel()
	}
	calls := make([]Call, len(batch))
	for i, p := range batch {
		calls[i] = p.call
	}
	for i, result := range execAll(ctx, b.rdb, calls, b.replication) {
		batch[i].result = result
		close(batch[i].done)
	}
}
