package timerq

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/internal/task"
)

// Context is the context of one request. It has no channel and no timer until it is armed,
// which the first call of Done does. A request that ends before then costs neither.
type Context struct {
	values   context.Context
	caller   *Caller         // may be nil
	canceled <-chan struct{} // of the caller
	timer    Timer

	armed atomic.Bool
}

// A Caller cancels a Context when its own context is done. It can be used again after Stop.
type Caller struct {
	Context  context.Context
	OnCancel func() // called after an armed Context was canceled, and before its Stop returns

	stop      func() bool
	canceling sync.WaitGroup
}

// WithDeadline returns a context that is done at the given time, or with caller unless that is
// nil. It takes only values from its parent, which must not be cancelable. It must be stopped.
func (ts *Timers) WithDeadline(values context.Context, at time.Time, caller *Caller) *Context {
	c := &Context{values: values, caller: caller, timer: Timer{at: at, queue: ts.queue}}
	if caller != nil {
		c.canceled = caller.Context.Done()
	}
	return c
}

// Arm starts to watch the deadline and the caller.
func (c *Context) Arm() {
	if c.armed.Load() {
		return
	}
	c.timer.mu.Lock()
	defer c.timer.mu.Unlock()
	if c.armed.Load() {
		return
	}
	c.timer.fired = make(chan struct{})
	defer c.armed.Store(true)
	if c.timer.stopped {
		return
	}
	c.timer.start()
	if caller := c.caller; caller != nil {
		caller.canceling.Add(1)
		caller.stop = context.AfterFunc(caller.Context, func() {
			defer caller.canceling.Done()
			c.timer.fire()
			caller.OnCancel()
		})
	}
}

// Armed reports whether Arm has been called.
func (c *Context) Armed() bool { return c.armed.Load() }

// Stop frees the resources of c without canceling it. It must be called only once.
func (c *Context) Stop() {
	c.timer.mu.Lock()
	armed := c.armed.Load()
	c.timer.stopped = !armed
	c.timer.mu.Unlock()
	if !armed {
		return
	}
	if caller := c.caller; caller != nil {
		if caller.stop() {
			caller.canceling.Done()
		}
		caller.canceling.Wait()
		caller.stop = nil // it would keep c in memory while the caller waits for the lock
	}
	c.timer.Stop()
}

// Canceled returns the Done channel of the caller, or nil. Code that knows the deadline to be
// far off can wait for this channel instead, and so leave c unarmed.
func (c *Context) Canceled() <-chan struct{} { return c.canceled }

// AfterFunc is like context.AfterFunc. Without it, package context starts a goroutine for
// each context that is derived from c.
func (c *Context) AfterFunc(f func()) (stop func() bool) {
	c.Arm()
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
func (c *Context) Value(key any) any           { return c.values.Value(key) }

func (c *Context) Done() <-chan struct{} {
	c.Arm()
	return c.timer.fired
}

func (c *Context) Err() error {
	if !c.armed.Load() {
		if !task.IsClosed(c.canceled) && time.Until(c.timer.at) > 0 {
			return nil
		}
		c.Arm()
		c.timer.fire()
	}
	switch {
	case !task.IsClosed(c.timer.fired):
		return nil
	case c.timer.early:
		return context.Canceled
	}
	return context.DeadlineExceeded
}
