package sqlstore

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// Connections is the use of the limit that has the fewest connections left: that of the server,
// the database or the account.
type Connections struct {
	Used, Limit int    // both 0 if unknown, as behind a pooler
	Setting     string // names the server setting that imposes the limit
}

// Tightest returns the limit that has the fewest connections left. It ignores those below 1.
func Tightest(limits ...Connections) (tightest Connections) {
	for _, c := range limits {
		if c.Limit > 0 && (tightest.Limit == 0 || c.Limit-c.Used < tightest.Limit-tightest.Used) {
			tightest = c
		}
	}
	return tightest
}

// Crowded reports whether a waiter should do without a listener.
func (c Connections) Crowded() bool { return 2*c.Used > c.Limit }

// scarce reports whether a waiter should also do without its other connections.
func (c Connections) scarce() bool { return c.Crowded() && c.Limit-c.Used < max(reserve, c.Limit/10) }

// eased reports whether a waiter may keep its connection again. Those that return raise the count,
// which keeps the others away.
func (c Connections) eased() bool { return !c.Crowded() && c.Limit-c.Used >= reserve }

// ample reports whether a client may open connections for signals. That is stricter than for a
// listener, because holders open them too.
func (c Connections) ample() bool { return 4*c.Used <= c.Limit && c.Limit-c.Used >= reserve }

// A Pool has the connections of a backend.
type Pool interface {
	// Connections counts the connections that are in use on the server. It may return zero if
	// the backend has none that it could give up.
	Connections(ctx context.Context) (Connections, error)

	// OwnsPool reports whether the connections are the backend's, and not the application's.
	OwnsPool() bool

	// IdleConns returns the number of the pool's connections that are not in use.
	IdleConns() int

	// Full reports whether all connections that the pool may have are in use.
	Full() bool

	// PoolSize returns the most connections that the pool may have, or 0 if there is no limit.
	PoolSize() int

	// CloseIdle closes all but keep of the idle connections of the backend's own pool.
	CloseIdle(keep int)
}

const (
	// reserve is the number of connections that are left to holders and to the application.
	reserve = 20

	// firstCount is the time for which a client waits before it counts connections. Most waits
	// for a contended lock are shorter.
	firstCount    = 150 * time.Millisecond
	countInterval = 2 * time.Second

	// minScarcity is how long connections count as scarce, unless a count finds that they have eased.
	minScarcity = time.Minute
	// A client without a connection polls at the ticks of scarcePoll, and skips some after refusals.
	scarcePoll = time.Second
	maxSkipped = 7
	// idleDelay lets a connection serve the statements that follow each other.
	idleDelay = 20 * time.Millisecond
)

// scarcity makes a client that only waits leave the last connections to holders and to the
// application. It then connects for each poll.
type scarcity struct {
	store    *Store
	declared atomic.Bool  // until has been set
	crowded  atomic.Bool  // from a count that is Crowded until one that is ample
	trying   atomic.Int32 // calls of Try, which may be about to record a hold

	countPause failurePause // for hasRoom
	keeping    keeping
	turn       chan struct{} // see takeTurn

	mu       sync.Mutex // guards the fields below
	waits    int
	counting bool // the goroutine is running
	until    time.Time
	counted  time.Time // when the latest count ended
	refused  bool      // the latest request got no connection
	origin   time.Time // of the ticks, which differs between clients
	skipped  int       // ticks between two polls; doubled by a refusal, and halved by any other result
	idle     *time.Timer

	room      bool      // connections are ample
	roomUntil time.Time // when that must be counted again
}

// wait counts connections now and then until stop is called.
func (c *scarcity) wait() (stop func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.waits++; !c.counting {
		c.counting = true
		c.store.tasks.Go(c.run)
	}
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.waits--
	}
}

func (c *scarcity) run() {
	ctx := c.store.tasks.Context()
	for backoff.Sleep(ctx, firstCount); ctx.Err() == nil && c.keepCounting(); backoff.Sleep(ctx, countInterval) {
		if !c.disconnects() { // Otherwise disconnect counts.
			c.count()
		}
	}
}

func (c *scarcity) keepCounting() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counting = c.waits > 0
	return c.counting
}

func (c *scarcity) count() {
	var n Connections
	defer func() {
		c.keeping.recordCount(n)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.counted = time.Now()
	}()
	_ = c.store.background(func(ctx context.Context) (err error) { // A failure leaves all as it is.
		n, err = c.store.backend.Connections(ctx)
		if err != nil {
			return err
		}
		if n.scarce() {
			c.declare()
		} else if n.eased() {
			c.end()
		}
		if n.Crowded() || n.ample() {
			c.crowded.Store(n.Crowded())
		}
		c.recordRoom(n.ample())
		return nil
	})
}

// hasRoom reports whether connections are ample. Its own count declares no scarcity, which would
// slow down a wait that is shorter than firstCount.
func (c *scarcity) hasRoom() bool {
	if c.isScarce() || c.countPause.active() {
		return false
	}
	c.mu.Lock()
	room, known := c.room, time.Now().Before(c.roomUntil)
	c.mu.Unlock()
	if known {
		return room
	}
	var n Connections
	err := c.store.background(func(ctx context.Context) (err error) {
		n, err = c.store.backend.Connections(ctx)
		return err
	})
	c.countPause.record(err != nil)
	return err == nil && c.recordRoom(n.ample())
}

// recordRoom notes a count, and returns whether there is room. A lack lasts for minScarcity.
func (c *scarcity) recordRoom(ample bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if now := time.Now(); !ample {
		c.room, c.roomUntil = false, now.Add(minScarcity)
	} else if c.room || !now.Before(c.roomUntil) {
		c.room, c.roomUntil = true, now.Add(maxSignalAge)
	}
	return c.room
}

func (c *scarcity) declare() {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	if c.origin.IsZero() {
		c.origin = now.Add(-rand.N(scarcePoll))
	}
	c.until = now.Add(minScarcity + rand.N(minScarcity))
	c.crowded.Store(true)
	c.declared.Store(true)
}

func (c *scarcity) end() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.declared.Swap(false) {
		c.until, c.roomUntil, c.skipped = time.Time{}, time.Time{}, 0
	}
}

func (c *scarcity) isScarce() bool {
	if !c.declared.Load() {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Now().Before(c.until)
}

// disconnects reports whether the client gives up its connections while it only waits.
func (c *scarcity) disconnects() bool { return c.isScarce() && c.store.backend.OwnsPool() }

// recordRequest notes the result of a request, and closes its connection unless another follows.
func (c *scarcity) recordRequest(err error) {
	refused := err != nil && errors.Is(err, lockerr.ErrNoConnection)
	if refused {
		c.declare()
		c.keeping.recordRefusal()
	}
	if !c.disconnects() {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.refused = refused; refused {
		c.skipped = min(2*c.skipped+1+rand.N(2), maxSkipped)
	} else {
		c.skipped /= 2
	}
	if c.idle == nil {
		c.idle = time.AfterFunc(idleDelay, func() { c.store.tasks.Go(c.disconnect) })
	}
	c.idle.Reset(idleDelay)
}

func (c *scarcity) disconnect() {
	if len(c.store.slots) > 0 { // That request starts the timer again.
		return
	}
	if c.trying.Load() > 0 {
		c.disconnectIn(idleDelay)
		return
	}
	if c.recountDue() || c.keeping.needsCount() { // It uses the open connection, and starts the timer again.
		c.count()
		return
	}
	keep := 0
	if c.store.holds.any() {
		keep = 1
	} else if keeps, _ := c.keeping.active(); keeps {
		keep = 1
		c.disconnectIn(keepCountAge / 2) // No further request may come.
	}
	c.store.backend.CloseIdle(keep)
}

func (c *scarcity) disconnectIn(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.idle.Reset(d)
}

func (c *scarcity) recountDue() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !c.refused && time.Since(c.counted) > countInterval-scarcePoll/2 // every other tick
}

// pace delays a periodic request until the next tick, if it would need a new connection. One
// that is optional also skips ticks after a refusal.
func (c *scarcity) pace(optional bool) {
	if !c.disconnects() || c.store.holds.any() {
		return
	}
	if c.keeping.needsCount() && c.store.backend.IdleConns() > 0 {
		c.store.backend.CloseIdle(1)
		c.count()
	}
	keeps, began := c.keeping.active()
	if keeps || !c.isScarce() {
		return
	}
	c.mu.Lock()
	delay, skipped := scarcePoll-time.Since(c.origin)%scarcePoll, c.skipped
	c.mu.Unlock()
	if slept, _ := c.store.tasks.SleepOrWake(context.Background(), delay, began); !slept {
		return
	}
	for ; optional && skipped > 0 && c.isScarce(); skipped-- {
		backoff.Sleep(c.store.tasks.Context(), scarcePoll)
	}
}

// takeTurn makes the background requests of a client that disconnects follow each other, so that one
// connection serves them all. One that hangs does not hold up the refresh of a ticket for long.
func (c *scarcity) takeTurn(ctx context.Context) (end func()) {
	if !c.disconnects() {
		return func() {}
	}
	ctx, cancel := context.WithTimeout(ctx, scarcePoll/2)
	defer cancel()
	if take(ctx, c.turn) != nil {
		return func() {}
	}
	return func() { <-c.turn }
}
