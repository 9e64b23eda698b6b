// Package kvtest tests an implementation of [kvstore.Backend].
package kvtest

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/kvstore"
	"github.com/holdfast-go/holdfast/store/kvstore/internal/state"
)

// A Harness describes the backend under test.
type Harness struct {
	// Place creates an empty place for one case, such as a new table or key prefix, and returns a
	// function that opens a new client of it. Cases call it concurrently. The suite closes the
	// clients; Place must register any other cleanup with tb.Cleanup.
	Place func(tb testing.TB) (client func() kvstore.Backend)

	// Virtual runs each case in a [testing/synctest] bubble, so that it takes no real time. It
	// suits a backend that never blocks on I/O.
	Virtual bool
}

// Run checks the rules of [kvstore.Backend], and then runs the conformance suite of package
// drivertest on a store over the backend. That takes about a minute on a real server.
func Run(t *testing.T, h Harness) {
	var info kvstore.Info
	inPlace := func(t *testing.T, check func(*testing.T, kvstore.Backend)) {
		run := func(t *testing.T) {
			b := h.Place(t)()
			defer func() { _ = kvstore.New(b, nil).Close(t.Context()) }()
			check(t, b)
		}
		if h.Virtual {
			synctest.Test(t, run)
		} else {
			run(t)
		}
	}
	inPlace(t, func(_ *testing.T, b kvstore.Backend) { info = b.Info() })
	t.Run("backend", func(t *testing.T) {
		for _, r := range rules {
			t.Run(r.name, func(t *testing.T) { inPlace(t, r.check) })
		}
	})
	suite := drivertest.Harness{
		Place: func(tb testing.TB) func() driver.Store {
			open := h.Place(tb)
			return func() driver.Store { return kvstore.New(open(), nil) }
		},
		Virtual: h.Virtual, Parallel: !h.Virtual,
		// The last part is for drift and latency since the reply that had the server's time.
		ClockError: info.Resolution + info.AbsentLag + state.Skew + 500*time.Millisecond,
	}
	if h.Virtual {
		suite.Slack = 1500 * time.Millisecond // the longest time between polls
	}
	drivertest.Run(t, suite)
}
