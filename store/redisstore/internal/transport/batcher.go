package transport

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
)

// A batcher limits the requests in flight to one server. Each request needs a lane.
// A call that gets a lane is sent at once, from its caller's goroutine. Calls that arrive
// while all lanes are in use are queued and then sent together, like a group commit. A
// busy program thus shares round trips and script calls, and an idle one never waits.
//
// A request that ends while calls are queued passes its lane to a new goroutine, which
// sends batches until the queue is empty. If the client ignores deadlines, such a goroutine
// sends single calls too.
//
// Renewals need lanes too, so the lanes also limit the number of connections. Their
// number follows the round-trip time and the load; see inFlightLimit.
type batcher struct {
	transport   *Transport
	node        *Node
	replication replication
	limit       inFlightLimit
	calls       atomic.Int32 // those that are queued or in flight

	mu           sync.Mutex      // guards the fields below
	free         int             // unused lanes; negative after the limit has fallen
	reservations []chan struct{} // blocked calls of reserve; each has capacity 1
	queue        []*pendingCall
	gathering    int     // see gather
	alarms       []alarm // see wakeSoonLocked
	lastSize     int     // of the latest batch
	queueSkipped bool    // the last lane went to a reservation although calls were queued
}

const (
	// maxBatchSize keeps a batch from blocking the server for much more than a millisecond.
	maxBatchSize = 128
	// minSplitSize is the size up to which a batch is not worth dividing.
	minSplitSize = 16
)

func newBatcher(t *Transport, n *Node, r replication) *batcher {
	b := &batcher{transport: t, node: n, replication: r, free: MinInFlight}
	b.limit.lanes, b.limit.ceiling = MinInFlight, ceilingFor(dial.OptionsOf(n.rdb), 1+min(t.config.Replicas, 1))
	return b
}

// run runs c, as part of a batch if no lane is free. It returns by the deadline of ctx.
func (b *batcher) run(ctx context.Context, c *Call) Result {
	b.calls.Add(1)
	defer b.calls.Add(-1)
	res := b.runOnce(ctx, c)
	if res.Err != nil && redis.IsMaxClientsError(res.Err) {
		// The call has not run, and adapt has lowered the limit, so it can wait for an open connection.
		return b.runOnce(ctx, c)
	}
	return res
}

func (b *batcher) runOnce(ctx context.Context, c *Call) Result {
	brief := mayWaitBriefly(ctx)
	b.mu.Lock()
	hasLane := b.free > 0 && b.gathering == 0
	if hasLane {
		b.free--
	}
	if hasLane && b.transport.honorsDeadline {
		b.mu.Unlock()
		defer b.release()
		return b.execSingle(ctx, c)
	}
	p := pendingCalls.Get().(*pendingCall)
	p.ctx, p.call = ctx, *c
	b.queue = append(b.queue, p)
	if brief != nil {
		b.wakeSoonLocked(p)
	}
	b.mu.Unlock()
	if hasLane {
		b.release() // starts a goroutine for p
	}
	return b.await(p, brief)
}

// execSingle runs c. The connection is not shared with other calls, so it can be interrupted.
func (b *batcher) execSingle(ctx context.Context, c *Call) (res Result) {
	conns := b.transport.conns
	ctx = conns.track(ctx, c)
	defer conns.untrack(ctx)
	sent := time.Now()
	if b.replication.replicas == 0 {
		res = c.Exec(ctx, b.node.rdb)
	} else {
		res = execAll(ctx, b.node.rdb, []Call{*c}, b.replication)[0]
	}
	b.adapt(sent, res.Err)
	return res
}

// reserve obtains a lane for an unbatched request, which must then call release. It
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
	return i < 0 // the lane arrived just as ctx ended
}

type urgentKey struct{}

// Urgent marks ctx as that of a holder that must reach a new master within its pause. The lanes may
// all be taken by requests that hang on the old one.
func Urgent(ctx context.Context) context.Context { return context.WithValue(ctx, urgentKey{}, true) }

// urgentLaneWait is how long an urgent request waits for a lane.
const urgentLaneWait = 20 * time.Millisecond

// reserveOrBypass is like reserve, but proceeds without a lane after an eighth of the
// remaining time. Stalled requests therefore cannot block renewals or queries.
func (b *batcher) reserveOrBypass(ctx context.Context) (release func()) {
	remaining := task.Timeout
	if deadline, ok := ctx.Deadline(); ok && !lockerr.IsPatient(ctx) {
		remaining = time.Until(deadline)
	}
	wait := remaining / 8
	if ctx.Value(urgentKey{}) != nil {
		wait = urgentLaneWait
	}
	waitCtx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	if b.reserve(waitCtx) {
		return b.release
	}
	return func() {}
}

// release returns a lane.
func (b *batcher) release() {
	for {
		batch := b.passLane()
		if batch == nil || b.transport.tasks.Go(func() { b.drain(batch) }) {
			return
		}
		failClosed(batch)
	}
}

func failClosed(batch []*pendingCall) {
	for _, p := range batch {
		p.result = Result{Err: driver.ErrClosed}
		p.finish()
	}
}

// passLane gives the caller's lane to a reservation or frees it, unless it returns a
// batch, which the caller must then send with that lane.
func (b *batcher) passLane() (batch []*pendingCall) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.free < 0 {
		b.free++
		return nil
	}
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
