package api

import (
	"bytes"
	"context"
	"errors"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil/faulty"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// env is a test environment with one memory server in a synctest bubble. When the
// test ends, its clients are closed and synctest checks for leaked goroutines.
type env struct {
	*testing.T
	srv *memstore.Server

	interfaces faulty.Interfaces // of the stores of new clients
}

// client is a Client with its own faulty network and a log of its observer events.
type client struct {
	*holdfast.Client
	net    *drivertest.Faulty
	events *eventLog
}

// inBubble runs f in virtual time.
func inBubble(t *testing.T, f func(e *env)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f(&env{T: t, srv: memstore.NewServer()})
	})
}

// open returns a new client of the environment's server.
func (e *env) open(o *holdfast.Options) *client {
	e.Helper()
	return e.openOn(e.srv.Store(), o)
}

// openOn returns a new client of s.
func (e *env) openOn(s driver.Store, o *holdfast.Options) *client {
	e.Helper()
	var opts holdfast.Options
	if o != nil {
		opts = *o
	}
	s, net := faulty.With(s, e.interfaces)
	c := &client{net: net, events: &eventLog{}}
	opts.Observer = c.events.observe
	hc, err := holdfast.New(s, &opts)
	if err != nil {
		e.Fatal(err)
	}
	c.Client = hc
	e.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		if err := c.Close(ctx); err != nil && !errors.Is(err, context.DeadlineExceeded) {
			e.Errorf("close: %v", err)
		}
	})
	return c
}

// lock acquires name or fails the test.
func (e *env) lock(c *client, name string, o *holdfast.MutexOptions) *holdfast.Lease {
	e.Helper()
	l, err := c.Mutex(name, o).Lock(context.Background())
	if err != nil {
		e.Fatalf("lock %q: %v", name, err)
	}
	return l
}

// unlock releases l or fails the test.
func (e *env) unlock(l *holdfast.Lease) {
	e.Helper()
	if err := l.Unlock(); err != nil {
		e.Fatalf("unlock %q: %v", l.Name(), err)
	}
}

// free reports whether another client can acquire name now.
func (e *env) free(name string) bool {
	e.Helper()
	s := e.srv.Store()
	defer s.Close(context.Background())
	g, err := s.Try(context.Background(), driver.Request{
		Name: name, Kind: driver.Mutex, Owner: "probe:1", TTL: time.Minute, NotAfter: time.Now().Add(time.Minute),
	})
	if err != nil {
		return false
	}
	if _, err := s.Release(context.Background(), g.Hold); err != nil {
		e.Fatal(err)
	}
	return true
}

// goroutines counts the goroutines in this bubble. runtime.NumGoroutine would also
// count unrelated goroutines that are about to exit.
func (e *env) goroutines() int {
	e.Helper()
	stacks := allStacks()
	_, bubble, ok := bytes.Cut(stacks, []byte("synctest bubble "))
	if !ok {
		e.Fatal("not in a bubble")
	}
	end := bytes.IndexAny(bubble, ",]")
	mark := append([]byte("synctest bubble "), bubble[:end]...)
	return bytes.Count(stacks, append(mark, ']')) + bytes.Count(stacks, append(mark, ','))
}

func allStacks() []byte {
	for size := 1 << 16; ; size *= 4 {
		buf := make([]byte, size)
		if n := runtime.Stack(buf, true); n < size {
			return buf[:n]
		}
	}
}

// noErr fails the test if err is not nil.
func (e *env) noErr(err error) {
	e.Helper()
	if err != nil {
		e.Errorf("unexpected error: %v", err)
	}
}

// wantErr fails the test unless err matches all targets.
func (e *env) wantErr(err error, targets ...error) {
	e.Helper()
	for _, target := range targets {
		if !errors.Is(err, target) {
			e.Errorf("error = %v, want %v", err, target)
		}
	}
}

// eventLog records observer events.
type eventLog struct {
	mu  sync.Mutex
	all []holdfast.Event
}

func (log *eventLog) observe(_ context.Context, ev holdfast.Event) {
	log.mu.Lock()
	defer log.mu.Unlock()
	log.all = append(log.all, ev)
}

// of returns the recorded events of one kind.
func (log *eventLog) of(kind holdfast.EventKind) []holdfast.Event {
	log.mu.Lock()
	defer log.mu.Unlock()
	var r []holdfast.Event
	for _, ev := range log.all {
		if ev.Kind == kind {
			r = append(r, ev)
		}
	}
	return r
}

// calls returns c's store calls of method m.
func (c *client) calls(m drivertest.Method) []drivertest.Call {
	var r []drivertest.Call
	for _, call := range c.net.Calls() {
		if call.Method == m {
			r = append(r, call)
		}
	}
	return r
}
