package conns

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
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// scarce reports whether a waiter should also do without its other connections.
func scarce(c sqlstore.Connections) bool {
	return c.Crowded() && c.Limit-c.Used < max(reserve, c.Limit/10)
}

// eased reports whether a waiter may keep its connection again. Those that return raise the count,
// which keeps the others away.
func eased(c sqlstore.Connections) bool { return !c.Crowded() && c.Limit-c.Used >= reserve }

// ample reports whether a client may open connections for signals. That is stricter than for a
// listener, because holders open them too.
func ample(c sqlstore.Connections) bool { return 4*c.Used <= c.Limit && c.Limit-c.Used >= reserve }

const (
	// reserve is the number of connections that are left to holders and to the application.
	reserve = 20

	// firstCount is the time for which a client waits before it counts connections. Most waits
	// for a contended lock are shorter.
	firstCount    = 150 * time.Millisecond
	CountInterval = 2 * time.Second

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

// A Sender sends the client's requests.
type Sender interface {
	// Background sends a request that has no caller.
	Background(f func(context.Context) error) error
	// Busy reports whether a request is running.
	Busy() bool
}

// Scarcity makes a client that only waits leave the last connections to holders and to the
// application. It then connects for each poll.
type Scarcity struct {
	pool   sqlstore.Pool
	tasks  *task.Group
	sender Sender

	Holds   HoldSet
	Keeping Keeping

	declared atomic.Bool  // until has been set
	crowded  atomic.Bool  // from a count that is Crowded until one that is ample
	trying   atomic.Int32 // calls of Try, which may be about to record a hold

	countPause FailurePause  // for HasRoom
	turn       chan struct{} // see TakeTurn

	frugal     atomic.Bool   // RecordLeft has found few left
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

// New returns the scarcity of a client whose sender uses pool.
func New(pool sqlstore.Pool, tasks *task.Group, sender Sender) *Scarcity {
	return &Scarcity{
		pool: pool, tasks: tasks, sender: sender,
		Holds: HoldSet{expiries: make(map[holdKey]time.Time)},
		turn:  make(chan struct{}, 1), frugalTurn: make(chan struct{}, 1),
	}
}

// BeginTry notes a call of Try, until EndTry.
func (c *Scarcity) BeginTry() { c.trying.Add(1) }

// EndTry follows BeginTry.
func (c *Scarcity) EndTry() { c.trying.Add(-1) }

// IsCrowded reports whether the client should do without a listener.
func (c *Scarcity) IsCrowded() bool { return c.crowded.Load() }

// ForgetCrowding makes IsCrowded false until the next count.
func (c *Scarcity) ForgetCrowding() { c.crowded.Store(false) }

// Wait counts connections now and then until stop is called.
func (c *Scarcity) Wait() (stop func()) {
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

func (c *Scarcity) run() {
	ctx := c.tasks.Context()
	for backoff.Sleep(ctx, firstCount); ctx.Err() == nil && c.keepCounting(); backoff.Sleep(ctx, CountInterval) {
		if !c.Disconnects() { // Otherwise disconnect counts.
			c.Count()
		}
	}
}

func (c *Scarcity) keepCounting() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counting = c.waits > 0
	return c.counting
}

func (c *Scarcity) Count() {
	var n sqlstore.Connections
	defer func() {
		c.Keeping.recordCount(n)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.counted = time.Now()
	}()
	_ = c.sender.Background(func(ctx context.Context) (err error) { // A failure leaves all as it is.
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

// HasRoom reports whether connections are ample. Its own count declares no scarcity, which would
// slow down a wait that is shorter than firstCount.
func (c *Scarcity) HasRoom() bool {
	if c.IsScarce() || c.countPause.Active() {
		return false
	}
	c.mu.Lock()
	room, known := c.room, time.Now().Before(c.roomUntil)
	c.mu.Unlock()
	if known {
		return room
	}
	var n sqlstore.Connections
	err := c.sender.Background(func(ctx context.Context) (err error) {
		n, err = c.pool.Connections(ctx)
		return err
	})
	c.countPause.Record(err != nil)
	return err == nil && c.recordRoom(ample(n))
}

// recordRoom notes a count, and returns whether there is room. A lack lasts for minScarcity.
func (c *Scarcity) recordRoom(ample bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if now := time.Now(); !ample {
		c.room, c.roomUntil = false, now.Add(minScarcity)
	} else if c.room || !now.Before(c.roomUntil) {
		c.room, c.roomUntil = true, now.Add(roomAge)
	}
	return c.room
}

func (c *Scarcity) declare() {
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

func (c *Scarcity) end() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.declared.Swap(false) {
		c.until, c.roomUntil, c.skipped = time.Time{}, time.Time{}, 0
	}
}

func (c *Scarcity) IsScarce() bool {
	if !c.declared.Load() {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Now().Before(c.until)
}

// Disconnects reports whether the client gives up its connections while it only waits.
func (c *Scarcity) Disconnects() bool { return c.IsScarce() && c.pool.OwnsPool() }

// RecordRequest notes the result of a request, and closes its connection unless another follows.
func (c *Scarcity) RecordRequest(err error) {
	refused := err != nil && errors.Is(err, lockerr.ErrNoConnection)
	if refused {
		c.declare()
		c.Keeping.recordRefusal()
	}
	if !c.Disconnects() {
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

func (c *Scarcity) disconnect() {
	if c.sender.Busy() { // That request starts the timer again.
		return
	}
	if c.trying.Load() > 0 {
		c.disconnectIn(idleDelay)
		return
	}
	if c.recountDue() || c.Keeping.needsCount() { // It uses the open connection, and starts the timer again.
		c.Count()
		return
	}
	keep := 0
	if c.Holds.Any() {
		keep = 1
	} else if keeps, _ := c.Keeping.active(); keeps {
		keep = 1
		c.disconnectIn(keepCountAge / 2) // No further request may come.
	}
	c.pool.CloseIdle(keep)
}

func (c *Scarcity) disconnectIn(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.idle.Reset(d)
}

func (c *Scarcity) recountDue() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !c.refused && time.Since(c.counted) > CountInterval-scarcePoll/2 // every other tick
}

// Pace delays a periodic request until the next tick, if it would need a new connection. One
// that is optional also skips ticks after a refusal.
func (c *Scarcity) Pace(optional bool) {
	if !c.Disconnects() || c.Holds.Any() {
		return
	}
	if c.Keeping.needsCount() && c.pool.IdleConns() > 0 {
		c.pool.CloseIdle(1)
		c.Count()
	}
	keeps, began := c.Keeping.active()
	if keeps || !c.IsScarce() {
		return
	}
	c.mu.Lock()
	delay, skipped := scarcePoll-time.Since(c.origin)%scarcePoll, c.skipped
	c.mu.Unlock()
	if slept, _ := c.tasks.SleepOrWake(context.Background(), delay, began); !slept {
		return
	}
	for ; optional && skipped > 0 && c.IsScarce(); skipped-- {
		backoff.Sleep(c.tasks.Context(), scarcePoll)
	}
}

// TakeTurn makes the background requests of a client that disconnects follow each other, so that one
// connection serves them all. One that hangs does not hold up the refresh of a ticket for long.
func (c *Scarcity) TakeTurn(ctx context.Context) (end func()) {
	if !c.Disconnects() {
		return func() {}
	}
	ctx, cancel := context.WithTimeout(ctx, scarcePoll/2)
	defer cancel()
	if sqlstore.Take(ctx, c.turn) != nil {
		return func() {}
	}
	return func() { <-c.turn }
}
