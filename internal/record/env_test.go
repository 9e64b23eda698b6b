package record_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/memstore"
	"pgregory.net/rapid"
)

// These tests use the public API in virtual time. synctest reports leaked goroutines.

type env struct {
	*testing.T
	server *memstore.Server
}

type client struct {
	*holdfast.Client
	net *drivertest.Faulty
}

func inBubble(t *testing.T, f func(e *env)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { f(&env{t, memstore.NewServer()}) })
}

// checkModel runs random lists of steps, each in a bubble of its own.
func checkModel[S any](t *testing.T, step func(*rapid.T) S, run func(*env, []S) error) {
	rapid.Check(t, func(rt *rapid.T) {
		steps := rapid.SliceOfN(rapid.Custom(step), 1, 30).Draw(rt, "steps")
		var violation error
		inBubble(t, func(e *env) { violation = run(e, steps) })
		if violation != nil {
			rt.Fatal(violation)
		}
	})
}

// open returns a client that has had a reply, and therefore retries.
func (e *env) open() *client {
	e.Helper()
	net := drivertest.NewFaulty(e.server.Store())
	c, err := holdfast.New(net, nil)
	e.must(err)
	_, err = c.HoldersOf(e.Context(), "contact")
	e.must(err)
	net.Forget()
	e.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		_ = c.Close(ctx) // tests may leave locks held
	})
	return &client{c, net}
}

func (e *env) must(err error) {
	e.Helper()
	if err != nil {
		e.Fatalf("unexpected error: %v", err)
	}
}

func (e *env) wantErr(err error, targets ...error) {
	e.Helper()
	for _, target := range targets {
		if !errors.Is(err, target) {
			e.Errorf("error = %v, want %v", err, target)
		}
	}
}

// call is a function that runs in the background.
type call struct {
	cancel context.CancelFunc
	done   chan struct{}
	err    error
}

func (e *env) start(f func(context.Context) error) *call {
	ctx, cancel := context.WithCancel(e.Context())
	c := &call{cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(c.done)
		c.err = f(ctx)
	}()
	return c
}

func (c *call) returned() bool {
	select {
	case <-c.done:
		return true
	default:
		return false
	}
}

func (c *call) wait() error {
	<-c.done
	return c.err
}

// settle gives notifications time to arrive, but is too short for a poll.
func settle() {
	synctest.Sleep(100 * time.Millisecond)
}

func errorOf[T any](_ T, err error) error { return err }

func noop(context.Context, *holdfast.Lease) error { return nil }

// always injects f into every call of m.
func (c *client) always(m drivertest.Method, f drivertest.Fault) {
	c.net.Plan(func(call drivertest.Call) drivertest.Fault {
		if call.Method == m {
			return f
		}
		return drivertest.Fault{}
	})
}

// survivable are faults that a write must hide from its caller.
var survivable = []drivertest.Fault{
	{}, {}, {LoseRequest: true}, {LoseReply: true}, {Before: 4 * time.Second}, {Again: []time.Duration{0, time.Second, time.Minute}},
}
