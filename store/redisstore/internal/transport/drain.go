package transport

import (
	"context"

	"github.com/holdfast-go/holdfast/internal/stack"
)

// drain sends batch, and further batches for as long as it keeps the lane.
func (b *batcher) drain(batch []*pendingCall) {
	stack.Grow()
	defer b.useIdleLane() // the lane may have gone to a reservation
	for ; batch != nil; batch = b.passLane() {
		b.useIdleLane()
		if b.transport.tasks.Stopped() {
			failClosed(batch)
		} else {
			b.flush(batch)
		}
	}
}

// flush sends a batch. A batch of several calls uses the context with the latest deadline,
// but ignores its cancellation.
func (b *batcher) flush(batch []*pendingCall) {
	ctx := batch[0].ctx
	if len(batch) == 1 {
		batch[0].result = b.execSingle(ctx, &batch[0].call)
		batch[0].finish()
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
	b.execBatch(ctx, batch)
	b.gather(batch)
}

// gather gives the callers of a batch their results, and waits until they run. They often
// send their next requests at once. Those are queued meanwhile and so form the next batch. If each
// took a lane, there would be none left for most of them until a round trip later.
func (b *batcher) gather(batch []*pendingCall) {
	b.mu.Lock()
	b.gathering++
	b.mu.Unlock()
	resumed := batch[0].resumed
	for _, p := range batch {
		p.finish()
	}
	resumed.Wait()
	b.mu.Lock()
	b.gathering--
	b.mu.Unlock()
}

// useIdleLane starts another batch if calls are still queued although a lane is free.
func (b *batcher) useIdleLane() {
	b.mu.Lock()
	idle := b.free > 0 && b.gathering == 0 && len(b.queue) > 0
	if idle {
		b.free--
	}
	b.mu.Unlock()
	if idle {
		b.release()
	}
}
