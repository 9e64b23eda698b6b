package postgresstore

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
	"weak"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/holdfast-go/holdfast/internal/task"
)

// learnTimeout limits the statement that reads a connection's target.
const learnTimeout = 10 * time.Second

// homes has the *home of each application's pool, by a weak pointer. A home outlasts its clients,
// because a program may create a client for each call.
var homes sync.Map

// A home knows the target of an application's pool.
type home struct {
	latest atomic.Pointer[target] // of the connection that a client has used last; nil before the first

	// spareUntil is how long the spare pool would have lasted, had its clients stayed. It is guarded by spares.
	spareUntil time.Time

	mu      sync.Mutex // guards the fields below
	clients int
	stop    context.CancelFunc // nil unless learn is at work
	stopped chan struct{}
}

// joinHome returns the home of pool, which the client must leave.
func joinHome(pool *pgxpool.Pool) *home {
	key := weak.Make(pool)
	value, existed := homes.LoadOrStore(key, new(home))
	if !existed {
		runtime.AddCleanup(pool, homes.Delete, any(key))
	}
	h := value.(*home)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.clients++
	return h
}

// leave ends the work of learn if the caller was the last client.
func (h *home) leave() {
	h.mu.Lock()
	h.clients--
	stop, stopped := h.stop, h.stopped
	last := h.clients == 0
	h.mu.Unlock()
	if last && stop != nil {
		stop()
		task.AwaitBriefly(context.Background(), stopped, spareCloseWait)
	}
}

// record notes the target of a connection from the application's pool.
func (h *home) record(c *pgx.Conn) {
	if info := knownInfo(c); info != nil && !c.IsClosed() {
		h.latest.Store(info.target)
	}
}

// learn borrows a connection in the background, and records its target. Unlike a request, which
// times out, it keeps its place in the pool's queue.
func (h *home) learn(pool *pgxpool.Pool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.stop != nil || h.clients == 0 {
		return
	}
	ctx, stop := context.WithCancel(context.Background())
	h.stop, h.stopped = stop, make(chan struct{})
	go func() {
		defer stop()
		h.examine(ctx, pool)
		h.mu.Lock()
		defer h.mu.Unlock()
		h.stop = nil
		close(h.stopped)
	}()
}

// examine ignores errors, because the next request that lacks the target calls learn again.
func (h *home) examine(ctx context.Context, pool *pgxpool.Pool) {
	c, err := pool.Acquire(ctx)
	if err != nil {
		return
	}
	defer c.Release()
	// A canceled statement would cost the application its connection.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), learnTimeout)
	defer cancel()
	if _, err := connInfoOf(ctx, c.Conn(), false); err == nil {
		h.record(c.Conn())
	}
}
