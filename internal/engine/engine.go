// Package engine implements leases on top of a driver.Store. It queues waiters,
// retries requests, renews holds, ends them at their deadline and releases them. The
// root package validates arguments and wraps the engine in the public API.
//
// A hold is one grant from the store. A [Handle] is one caller's reference to a hold,
// and a reentrant lock has several. Methods whose names end in Locked require the
// mutex that guards their receiver. README.md gives the order of the mutexes.
package engine

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/engine/pacer"
	"github.com/holdfast-go/holdfast/internal/timerq"
)

// DefaultTimeout is the usual Config.Timeout.
const DefaultTimeout = 3 * time.Second

// Config configures an Engine.
type Config struct {
	ClientID string
	Timeout  time.Duration                // limit for one request
	Observer func(context.Context, Event) // may be nil
}

// Engine manages the locks of one client in one store.
type Engine struct {
	store    driver.Store
	leaver   driver.Leaver      // nil unless the store can abort a request
	watcher  driver.Watcher     // nil unless the store can wait without a goroutine
	tracker  driver.WaitTracker // may be nil
	refiller driver.Refiller    // may be nil
	profile  driver.Profile
	clientID string
	timeout  time.Duration
	observer func(context.Context, Event)
	clock    clock.Clock

	tasks   *taskGroup
	timers  *timerq.Timers
	holds   holdSet
	queues  *queueSet
	renewer *renewer
	reaper  *reaper
	pacer   *pacer.Pacer // nil unless the store limits the attempts in flight

	waitWatcher WaitWatcher // may be nil

	requesters sync.Pool
	waiters    sync.Pool
	lastConfig atomic.Pointer[HoldConfig]

	contacted atomic.Bool // the store has replied at least once
	fast      atomic.Bool // the last acquire request took less than fastReply, or needed no Leave

	reportedRecovery atomic.Value // see reportRecovery

	floors   tokenFloors
	stayOuts stayOuts
	brief    briefWaits

	reachable atomic.Pointer[time.Time] // see ReachableFor; nil while requests fail

	closed   chan struct{} // closed when Close has finished
	closeErr error         // for later calls of Close
}

// New returns an Engine for s. It sends no request and starts no goroutine.
func New(s driver.Store, cfg Config) *Engine {
	e := &Engine{
		store:    s,
		profile:  s.Profile(),
		clientID: cfg.ClientID,
		timeout:  cfg.Timeout,
		observer: cfg.Observer,
		tasks:    newTaskGroup(),
		holds:    holdSet{all: make(map[string]*hold)},
		floors:   newTokenFloors(s),
		closed:   make(chan struct{}),
	}
	e.leaver, _ = s.(driver.Leaver)
	e.watcher, _ = s.(driver.Watcher)
	e.refiller, _ = s.(driver.Refiller)
	e.tracker, _ = s.(driver.WaitTracker)
	if e.profile.Clock != driver.SharedClock { // a shared clock is suspended with this process
		e.clock = clock.SuspendAware()
	}
	e.timers = timerq.NewTimers(e.tasks.start)
	e.queues = &queueSet{engine: e, byKey: make(map[queueKey]*queue), fairGroups: make(map[Key]*fairGroup), sweepAt: minQueueSweep}
	if paced, ok := s.(driver.Pacer); ok {
		e.pacer = pacer.New(paced, pacer.Config{Timeout: e.timeout, Open: e.tasks.open, Timers: e.timers, HoldLimit: e.holdLimit})
	}
	e.renewer = newRenewer(s, e.tasks, e.clock)
	e.reaper = newReaper(s, e.timeout, e.tasks, e.emit)
	return e
}

// MarkContacted records that the store has replied. Until then Lock fails at the first
// error, because a wrong address is more likely than an outage.
func (e *Engine) MarkContacted() { update(&e.contacted, true) }

// update sets a flag that rarely changes. A needless write would take it, and its neighbors, out
// of the other processors' caches.
func update(flag *atomic.Bool, value bool) {
	if flag.Load() != value {
		flag.Store(value)
	}
}

// Go runs f in a goroutine that Close waits for. It does nothing once the store is closed.
func (e *Engine) Go(f func()) { e.tasks.start(func(context.Context) { f() }) }

// GoUntilClose runs f in a goroutine, and keeps the store open until f returns. It returns
// false without running f once Close has been called, which cancels f's context.
func (e *Engine) GoUntilClose(f func(ctx context.Context)) bool {
	return e.tasks.startAcquisition(func(context.Context) { f(e.tasks.open) })
}

// sharedConfig returns a read-only copy of cfg. Consecutive holds with equal options share
// one, which saves memory.
func (e *Engine) sharedConfig(cfg HoldConfig) *HoldConfig {
	shared := e.lastConfig.Load()
	if shared == nil || *shared != cfg {
		shared = new(cfg)
		e.lastConfig.Store(shared)
	}
	return shared
}

// track registers a new hold with the renewer and makes Close wait for it.
func (e *Engine) track(h *hold) {
	// Close sets the flag and then lists the holds, so one of the two ends h.
	e.holds.add(h)
	closing := e.Closing()
	h.mu.Lock()
	h.scheduleLocked(h.granted)
	h.mu.Unlock()
	if closing {
		h.end(driver.ErrClosed) // runs no callback, because h has no handle yet
	}
}
