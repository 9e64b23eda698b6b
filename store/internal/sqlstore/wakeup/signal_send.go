package wakeup

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

const (
	// maxSignals limits the holds of a client that have a signal.
	maxSignals = 100
	// closeGrace lets a statement finish when the store is closed just after a release. The
	// server would otherwise log an aborted connection.
	closeGrace = 20 * time.Millisecond
)

// A SignalSender keeps signals raised for this client's exclusive holds. No caller waits for it.
// It sends one statement per minSignalAge at most, and one for each release that has a waiter.
type SignalSender struct {
	tasks   *task.Group
	line    signalLine
	changed chan struct{} // there is something to raise or lower
	urgent  chan struct{} // somebody waits for that

	mu      sync.Mutex // guards the fields below
	holds   map[signalKey]holdSignal
	ended   []int64 // to be lowered
	running bool
}

type signalKey struct{ name, owner string }

type holdSignal struct {
	granted time.Time
	raised  bool
}

// NewSignalSender returns a sender that does nothing unless pool is a Signaler.
func NewSignalSender(pool sqlstore.Pool, tasks *task.Group, hasRoom func() bool) *SignalSender {
	ss := &SignalSender{tasks: tasks, holds: make(map[signalKey]holdSignal), changed: make(chan struct{}, 1), urgent: make(chan struct{}, 1)}
	ss.line.init(pool, hasRoom)
	return ss
}

// Add is called after a grant, which may be a repeated one.
func (ss *SignalSender) Add(name, owner string) {
	if !ss.line.supported.Load() {
		return
	}
	ss.mu.Lock()
	defer ss.mu.Unlock()
	key := signalKey{name, owner}
	if _, ok := ss.holds[key]; ok || len(ss.holds) >= maxSignals {
		return
	}
	ss.holds[key] = holdSignal{granted: time.Now()}
	signal(ss.changed)
	if !ss.running {
		ss.running = ss.tasks.Go(ss.run)
	}
}

// Remove is called before the statement that ends a hold, so that a slow reply does not make the
// hold a long one. The caller calls lower after that statement.
func (ss *SignalSender) Remove(name, owner string) (lower func(awaited bool)) {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	key := signalKey{name, owner}
	raised := ss.holds[key].raised
	if delete(ss.holds, key); !raised {
		return func(bool) {}
	}
	return func(awaited bool) {
		ss.mu.Lock()
		defer ss.mu.Unlock()
		ss.ended = append(ss.ended, signalID(name, owner))
		if awaited {
			signal(ss.urgent)
		}
		signal(ss.changed)
	}
}

func (ss *SignalSender) run() {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	defer context.AfterFunc(ss.tasks.Context(), func() { time.AfterFunc(closeGrace, cancel) })()
	for {
		if _, err := ss.tasks.SleepOrWake(ctx, minSignalAge, ss.urgent); err != nil {
			ss.line.close()
			return
		}
		raise, lower, inUse := ss.due()
		set := func(ctx context.Context, s sqlstore.SignalSession) error { return s.Set(ctx, raise, lower) }
		switch {
		case len(raise) > 0:
			ss.line.use(ctx, set)
		case len(lower) > 0 && ss.line.session != nil:
			ss.line.send(ctx, set) // A count could take the connection of the first renewal, which is due now.
		case inUse:
			ss.line.used = time.Now()
		case time.Since(ss.line.used) >= linger:
			ss.line.close()
		}
		if idle, _ := ss.tasks.SleepOrWake(ctx, time.Second, ss.changed); idle && !ss.keepRunning() {
			return
		}
	}
}

// due returns the signals to change now, and reports whether others stay raised.
func (ss *SignalSender) due() (raise, lower []int64, inUse bool) {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	lower, ss.ended = ss.ended, nil
	for key, h := range ss.holds {
		switch age := time.Since(h.granted); {
		case age < minSignalAge:
			signal(ss.changed)
		case !h.raised:
			raise = append(raise, signalID(key.name, key.owner))
			ss.holds[key] = holdSignal{h.granted, true}
		case age < maxSignalAge:
			inUse = true
		default: // This also ends the signal of a lost hold.
			lower = append(lower, signalID(key.name, key.owner))
			delete(ss.holds, key)
		}
	}
	return raise, lower, inUse
}

func (ss *SignalSender) keepRunning() bool {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	ss.running = len(ss.holds) > 0 || ss.line.session != nil
	return ss.running
}
