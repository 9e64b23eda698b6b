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

// placeTimeout limits New if a hook of the pool blocks and ignores its context.
const placeTimeout = time.Second

// homes has the *home of each application's pool, by a weak pointer. A home outlasts its clients,
// because a program may create a client for each call.
var homes sync.Map

// A home knows the target of an application's pool.
type home struct {
	latest atomic.Pointer[target] // of the connection that a client has used last; nil before the first

	// spareUntil is how long the spare pool would have lasted, had its clients stayed. It is guarded by spares.
	spareUntil time.Time

	// asides has an element for each temporary pool; see Aside. A program may have a client for each call.
	asides chan struct{}

	mu      sync.Mutex // guards the fields below
	clients int
	stop    context.CancelFunc // nil unless learn is at work
	stopped chan struct{}
}

// joinHome returns the home of pool, which the client must leave.
func joinHome(pool *pgxpool.Pool) *home {
	key := weak.Make(pool)
	value, existed := homes.LoadOrStore(key, &home{asides: make(chan struct{}, spareSize)})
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
		task.AwaitBriefly(context.Background(), stopped, 2*closeWait) // A hook may block.
	}
}

// record notes the target of an open connection from the application's pool.
func (h *home) record(c *pgx.Conn) {
	if info := knownInfo(c); info != nil {
		h.latest.Store(info.target)
	}
}

// learn borrows a connection in the background, and records its target. If the pool is not full,
// learn returns once the loan has its place there, with a channel that is closed at its end.
// Otherwise it returns nil, and the loan stays in the pool's queue for longer than a request would.
func (h *home) learn(pool *pgxpool.Pool) <-chan struct{} {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.stop != nil || h.clients == 0 {
		return nil
	}
	ctx, stop := context.WithCancel(context.Background())
	h.stop, h.stopped = stop, make(chan struct{})
	placed, markPlaced := context.WithTimeout(ctx, placeTimeout)
	learned, markLearned := context.WithCancel(ctx)
	s := &survey{
		pool:    pool,
		full:    pool.Stat().AcquiredConns() == pool.Stat().MaxConns(),
		placed:  markPlaced,
		record:  h.record,
		learned: markLearned,
	}
	go func() {
		defer stop()
		s.run(ctx) // After a failure, the next request that lacks the target calls learn again.
		h.mu.Lock()
		defer h.mu.Unlock()
		h.stop = nil
		close(h.stopped)
	}()
	if s.full {
		return nil
	}
	<-placed.Done()
	return learned.Done()
}
