package timerq

import (
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/task"
)

// Timers creates timers and timeout contexts that share one Queue. They are cheaper
// than the runtime's for timeouts that rarely fire, because starting a runtime timer
// can wake a thread.
type Timers struct {
	queue *Queue[*Timer]
}

// NewTimers returns a Timers that starts its goroutine with start.
func NewTimers(start StartFunc) *Timers {
	return &Timers{New(clock.Clock{}, start, func(due []*Timer) {
		for _, t := range due {
			t.fire()
		}
	})}
}

// Timer closes a channel when it fires.
type Timer struct {
	at    time.Time
	entry Entry[*Timer]
	queue *Queue[*Timer]
	fired chan struct{}

	mu      sync.Mutex // guards the fields below, and the closing of fired
	stopped bool       // its Context was stopped before it was armed
	early   bool       // it has fired before its time; constant once fired is closed
	after   []*func()
}

func (t *Timer) fire() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stopped || task.IsClosed(t.fired) {
		return
	}
	t.early = time.Now().Before(t.at)
	close(t.fired)
	for _, f := range t.after {
		go (*f)()
	}
	t.after = nil
}

// After returns a Timer that fires after d. The caller must stop it.
func (ts *Timers) After(d time.Duration) *Timer {
	t := &Timer{at: time.Now().Add(d), queue: ts.queue, fired: make(chan struct{})}
	t.start()
	return t
}

func (t *Timer) start() {
	t.entry.Value = t
	t.queue.Set(&t.entry, t.at, 0)
}

// Fired returns a channel that is closed when t fires.
func (t *Timer) Fired() <-chan struct{} { return t.fired }

// Stop prevents t from firing and reports whether it was still pending.
func (t *Timer) Stop() bool { return t.queue.Remove(&t.entry) }
