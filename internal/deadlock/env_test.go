package deadlock_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// These tests use the public API in virtual time. synctest reports leaked goroutines.

// detection is long enough for a cycle to be confirmed.
const detection = 15 * time.Second

type env struct {
	*testing.T
	server *memstore.Server
	ctx    context.Context // ends all calls
	calls  sync.WaitGroup

	mu      sync.Mutex
	clients []*client
	events  []holdfast.Event // of kind Deadlocked
	errs    []error          // of the calls that have failed
}

type client struct {
	*holdfast.Client
	net *drivertest.Faulty
}

func inBubble(t *testing.T, f func(e *env)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(context.Background())
		e := &env{T: t, server: memstore.NewServer(), ctx: ctx}
		defer func() {
			cancel()
			e.calls.Wait()
			for _, c := range e.clients {
				c.Close(ctx)
			}
		}()
		f(e)
	})
}

func (e *env) open(label string, policy holdfast.DeadlockPolicy) *client {
	e.Helper()
	net := drivertest.NewFaulty(e.server.Store())
	c, err := holdfast.New(net, &holdfast.Options{Label: label, Deadlocks: policy, Observer: func(_ context.Context, ev holdfast.Event) {
		if ev.Kind == holdfast.Deadlocked {
			e.mu.Lock()
			defer e.mu.Unlock()
			e.events = append(e.events, ev)
		}
	}})
	if err != nil {
		e.Fatal(err)
	}
	e.clients = append(e.clients, &client{c, net})
	return e.clients[len(e.clients)-1]
}

type (
	work = func(context.Context, *holdfast.Lease) error
	lock = func(context.Context, work) error
)

func (c *client) mutex(name string) lock { return c.Mutex(name, nil).Do }

func (c *client) permits(name string, n, limit int) lock {
	return func(ctx context.Context, fn work) error { return c.Semaphore(name, limit, nil).Do(ctx, n, fn) }
}

func noop(context.Context, *holdfast.Lease) error { return nil }

// start runs f in the background.
func (e *env) start(f func(context.Context) error) {
	e.calls.Go(func() {
		if err := f(e.ctx); err != nil {
			e.mu.Lock()
			defer e.mu.Unlock()
			e.errs = append(e.errs, err)
		}
	})
	synctest.Wait()
}

// nest acquires outer now, and inner after the delay.
func (e *env) nest(outer lock, delay time.Duration, inner lock) {
	e.start(func(ctx context.Context) error {
		return outer(ctx, func(ctx context.Context, _ *holdfast.Lease) error {
			time.Sleep(delay)
			return inner(ctx, noop)
		})
	})
}

// hold acquires l until the test ends.
func (e *env) hold(l lock) {
	e.nest(l, 0, func(ctx context.Context, _ work) error { <-ctx.Done(); return nil })
}

// outcome lets time pass, and returns the deadlocks, the events and the errors.
func (e *env) outcome(after time.Duration) ([]holdfast.Deadlock, []holdfast.Event, []error) {
	e.Helper()
	synctest.Sleep(after)
	found, err := e.open("operator", holdfast.IgnoreDeadlocks).Deadlocks(e.ctx)
	if err != nil {
		e.Fatal(err)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return found, e.events, e.errs
}
