package timerq

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/internal/clock"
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

	mu    sync.Mutex // guards after, and the closing of fired
	after []*func()
}

func (t *Timer) fire() {
	t.mu.Lock()
	defer t.mu.Unlock()
	close(t.fired)
	for _, f := range t.after {
		go (*f)()
	}
	t.after = nil
}

// After returns a Timer that fires after d. The caller must stop it.
func (ts *Timers) After(d time.Duration) *Timer {
	t := new(Timer)
	ts.start(t, d)
	return t
}

func (ts *Timers) start(t *Timer, d time.Duration) {
	t.at, t.queue = time.Now().Add(d), ts.queue
	t.entry.Value, t.fired = t, make(chan struct{})
	ts.queue.Set(&t.entry, t.at, 0)
}

// Fired returns a channel that is closed when t fires.
func (t *Timer) Fired() <-chan struct{} { return t.fired }

// Stop prevents t from firing and reports whether it was still pending.
func (t *Timer) Stop() bool { return t.queue.Remove(&t.entry) }

// Context is a context.Context that is done when its Timer fires.
type Context struct {
	values context.Context
	timer  Timer
}

// WithTimeout returns a context that is done after d. It takes only values from its
// parent, which must not be cancelable. The caller must stop it.
func (ts *Timers) WithTimeout(values context.Context, d time.Duration) *Context {
	c := &Context{values: values}
	ts.start(&c.timer, d)
	return c
}

// Stop frees the timer without canceling c.
func (c *Context) Stop() { c.timer.Stop() }

// Cancel cancels c, unless it is done or was stopped.
func (c *Context) Cancel() {
	if c.timer.Stop() {
		c.timer.fire()
	}
}

// AfterFunc is like context.AfterFunc. Without it, package context starts a goroutine for
// each context that is derived from c.
func (c *Context) AfterFunc(f func()) (stop func() bool) {
	t := &c.timer
	t.mu.Lock()
	defer t.mu.Unlock()
	if c.Err() != nil {
		go f()
	} else {
		t.after = append(t.after, &f)
	}
	return func() bool {
		t.mu.Lock()
		defer t.mu.Unlock()
		i := slices.Index(t.after, &f)
		if i >= 0 {
			t.after = slices.Delete(t.after, i, i+1)
		}
		return i >= 0
	}
}

func (c *Context) Deadline() (time.Time, bool) { return c.timer.at, true }
func (c *Context) Done() <-chan struct{}       { return c.timer.Fired() }
func (c *Context) Value(key any) any           { return c.values.Value(key) }

func (c *Context) Err() error {
	select {
	case <-c.Done():
		if time.Now().Before(c.timer.at) {
			return context.Canceled
		}
		return context.DeadlineExceeded
	default:
		return nil
	}
}
