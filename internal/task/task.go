// Package task tracks the background goroutines of a store and provides their delays.
package task

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"
	"weak"

	"github.com/holdfast-go/holdfast/driver"
)

// Timeout limits a background request of a store that has no limit of its own.
const Timeout = 3 * time.Second

// MaxUnused is how long a client from a store's New keeps an unused connection or stream of its
// own. Such a client may never be closed, and should have none left after a minute.
const MaxUnused = 50 * time.Second

// A Group is the set of goroutines and calls that end when a store is closed. Its methods
// acquire no mutex but its own, so callers other than that of Wait may hold theirs.
type Group struct {
	ctx    context.Context
	cancel context.CancelFunc
	mu     sync.Mutex // orders additions to wg before Stop, and therefore before Wait
	wg     sync.WaitGroup
}

// NewGroup returns an empty group.
func NewGroup() *Group {
	ctx, cancel := context.WithCancel(context.Background())
	return &Group{ctx: ctx, cancel: cancel}
}

// Context returns a context that Stop cancels.
func (g *Group) Context() context.Context { return g.ctx }

// Stopped reports whether Stop has been called.
func (g *Group) Stopped() bool { return g.ctx.Err() != nil }

// Go runs f in a new goroutine. After Stop it does nothing and returns false.
func (g *Group) Go(f func()) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.Stopped() {
		return false
	}
	g.wg.Go(f)
	return true
}

// Enter begins a call in the caller's goroutine. Stop cancels the returned context, and Wait
// waits for leave to be called. After Stop, Enter returns driver.ErrClosed.
func (g *Group) Enter(ctx context.Context) (_ context.Context, leave func(), err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.Stopped() {
		return nil, nil, driver.ErrClosed
	}
	g.wg.Add(1)
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(g.ctx, cancel)
	return ctx, func() { stop(); cancel(); g.wg.Done() }, nil
}

// Stop cancels the group's context and prevents new goroutines and calls from starting.
func (g *Group) Stop() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.cancel()
}

// Wait waits for all goroutines and calls to end. Call Stop first.
func (g *Group) Wait() { g.wg.Wait() }

// Sleep waits for d. It returns an error if ctx ends or the group stops first.
func (g *Group) Sleep(ctx context.Context, d time.Duration) error {
	_, err := g.SleepOrWake(ctx, d, nil)
	return err
}

// SleepOrWake is like Sleep, but also returns when wake is closed.
func (g *Group) SleepOrWake(ctx context.Context, d time.Duration, wake <-chan struct{}) (elapsed bool, err error) {
	timer := time.NewTimer(max(d, 1)) // see backoff.Sleep
	defer timer.Stop()
	select {
	case <-timer.C:
		return true, nil
	case <-wake:
		return false, nil
	case <-ctx.Done():
		return false, ctx.Err()
	case <-g.ctx.Done():
		return false, driver.ErrClosed
	}
}

// AfterIfReachable calls f(p) in a new goroutine after d, unless p has been garbage collected by
// then. It is for upkeep that must not keep an abandoned client alive, so f must not refer to p.
func AfterIfReachable[T any](d time.Duration, p *T, f func(*T)) {
	ref := weak.Make(p)
	time.AfterFunc(max(d, 1), func() { // see backoff.Sleep
		if p := ref.Value(); p != nil {
			f(p)
		}
	})
}

// Jitter returns a random duration between d/2 and 3d/2.
func Jitter(d time.Duration) time.Duration { return d/2 + rand.N(d) }

// AwaitBriefly waits to receive from done, but at most for d. It returns at once if done is nil.
func AwaitBriefly(ctx context.Context, done <-chan struct{}, d time.Duration) {
	if done == nil {
		return
	}
	select {
	case <-done:
	case <-ctx.Done():
	case <-time.After(max(d, 1)): // see backoff.Sleep
	}
}

// Signal sends on c unless that would block. With a buffer of one, the receiver then wakes once.
func Signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// IsClosed reports whether c, on which nothing is ever sent, has been closed.
func IsClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
