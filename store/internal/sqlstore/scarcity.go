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
	"github.com/holdfast-go/holdfast/internal/task"
)

// scarce reports whether a waiter should also do without its other connections.
func scarce(c Connections) bool { return c.Crowded() && c.Limit-c.Used < max(reserve, c.Limit/10) }

// eased reports whether a waiter may keep its connection again. Those that return raise the count,
// which keeps the others away.
func eased(c Connections) bool { return !c.Crowded() && c.Limit-c.Used >= reserve }

// ample reports whether a client may open connections for signals. That is stricter than for a
// listener, because holders open them too.
func ample(c Connections) bool { return 4*c.Used <= c.Limit && c.Limit-c.Used >= reserve }

const (
	// reserve is the number of connections that are left to holders and to the application.
	reserve = 20

	// firstCount is the time for which a client waits before it counts connections. Most waits
	// for a contended lock are shorter.
	firstCount    = 150 * time.Millisecond
	countInterval = 2 * time.Second

	// roomAge is how long a count that has found ample connections is valid.
	roomAge = 10 * time.Second
	// minScarcity is how long connections count as scarce, unless a count finds that they have eased.
	minScarcity = time.Minute
	// A client without a connection polls at the ticks of scarcePoll, and skips some after refusals.
	scarcePoll = time.Second
	maxSkipped = 7
	// idleDelay lets a connection serve the statements that follow each other.
	idleDelay = 20 * time.Millisecond
)

// A requester sends the client's requests.
type requester interface {
	// background sends a request that has no caller.
	background(f func(context.Context) error) error
	// busy reports whether a request is running.
	busy() bool
}

// scarcity makes a client that only waits leave the last connections to holders and to the
// application. It then connects for each poll.
type scarcity struct {
	pool   Pool
	tasks  *task.Group
	sender requester

	holds   holdSet
	keeping keeping

	declared atomic.Bool  // until has been set
	crowded  atomic.Bool  // from a count that is Crowded until one that is ample
	trying   atomic.Int32 // calls of Try, which may be about to record a hold

	countPause failurePause  // for hasRoom
	turn       chan struct{} // see takeTurn

	frugal     atomic.Bool   // recordLeft has found few left
	frugalTurn chan struct{} // held, after a slot, by the one call that may run then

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

// newScarcity returns the scarcity of a client whose sender uses pool.
func newScarcity(pool Pool, tasks *task.Group, sender requester) *scarcity {
	return &scarcity{
		pool: pool, tasks: tasks, sender: sender,
		holds: holdSet{expiries: make(map[holdKey]time.Time)},
		turn:  make(chan struct{}, 1), frugalTurn: make(chan struct{}, 1),
	}
}

// beginTry notes a call of Try, until endTry.
func (c *scarcity) beginTry() { c.trying.Add(1) }

// endTry follows beginTry.
func (c *scarcity) endTry() { c.trying.Add(-1) }

// isCrowded reports whether the client should do without a listener.
func (c *scarcity) isCrowded() bool { return c.crowded.Load() }

// forgetCrowding makes isCrowded false until the next count.
func (c *scarcity) forgetCrowding() { c.crowded.Store(false) }

// wait counts connections now and then until stop is called.
func (c *scarcity) wait() (stop func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.waits++; !c.counting {
		c.counting = true
		c.tasks.Go(c.run)
	}
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.waits--
	}
}

func (c *scarcity) run() {
	ctx := c.tasks.Context()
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
	_ = c.sender.background(func(ctx context.Context) (err error) { // A failure leaves all as it is.
		n, err = c.pool.Connections(ctx)
		if err != nil {
			return err
		}
		if scarce(n) {
			c.declare()
		} else if eased(n) {
			c.end()
		}
		if n.Crowded() || ample(n) {
			c.crowded.Store(n.Crowded())
		}
		c.recordRoom(ample(n))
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
	err := c.sender.background(func(ctx context.Context) (err error) {
		n, err = c.pool.Connections(ctx)
		return err
	})
	c.countPause.record(err != nil)
	return err == nil && c.recordRoom(ample(n))
}

// recordRoom notes a count, and returns whether there is room. A lack lasts for minScarcity.
func (c *scarcity) recordRoom(ample bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if now := time.Now(); !ample {
		c.room, c.roomUntil = false, now.Add(minScarcity)
	} else if c.room || !now.Before(c.roomUntil) {
		c.room, c.roomUntil = true, now.Add(roomAge)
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
func (c *scarcity) disconnects() bool { return c.isScarce() && c.pool.OwnsPool() }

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
		c.idle = time.AfterFunc(idleDelay, func() { c.tasks.Go(c.disconnect) })
	}
	c.idle.Reset(idleDelay)
}

func (c *scarcity) disconnect() {
	if c.sender.busy() { // That request starts the timer again.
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
	if c.holds.any() {
		keep = 1
	} else if keeps, _ := c.keeping.active(); keeps {
		keep = 1
		c.disconnectIn(keepCountAge / 2) // No further request may come.
	}
	c.pool.CloseIdle(keep)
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
	if !c.disconnects() || c.holds.any() {
		return
	}
	if c.keeping.needsCount() && c.pool.IdleConns() > 0 {
		c.pool.CloseIdle(1)
		c.count()
	}
	keeps, began := c.keeping.active()
	if keeps || !c.isScarce() {
		return
	}
	c.mu.Lock()
	delay, skipped := scarcePoll-time.Since(c.origin)%scarcePoll, c.skipped
	c.mu.Unlock()
	if slept, _ := c.tasks.SleepOrWake(context.Background(), delay, began); !slept {
		return
	}
	for ; optional && skipped > 0 && c.isScarce(); skipped-- {
		backoff.Sleep(c.tasks.Context(), scarcePoll)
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
