// Package backendtest has the tests that all backends share.
package backendtest

import (
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/locks"
)

var check = servertest.Check

// AllowStalls keeps the tickets and background requests of a new store from running out of time
// on a busy machine.
func AllowStalls(s *locks.Store) { s.AllowStalls(testutil.Timeout / 2) }

// FairRequest returns a fair request of a new owner that will wait.
func FairRequest(name string) driver.Request {
	return driver.Request{Name: name, Kind: driver.Mutex, Owner: ownerid.New("test"), TTL: time.Hour, Fair: true, Queue: true}
}

// TryFair sends FairRequest(name).
func TryFair(t *testing.T, s driver.Store, name string) error {
	_, err := s.Try(t.Context(), FairRequest(name))
	return err
}

// A Watcher is a store whose waiters can be watched.
type Watcher interface {
	driver.Store
	driver.Watcher
}

// Stand gives a new owner a ticket, and watches it until the end of the test.
func Stand(tb testing.TB, s Watcher, name string) (_ driver.Request, woken <-chan struct{}) {
	tb.Helper()
	r, wakes := FairRequest(name), make(chan struct{})
	_, err := s.Try(tb.Context(), r)
	busy, ok := errors.AsType[*driver.Busy](err)
	if !ok {
		tb.Fatalf("Try returned %v, want Busy", err)
	}
	tb.Cleanup(s.Watch(r, busy, sync.OnceFunc(func() { close(wakes) })))
	return r, wakes
}

// Blocks checks token blocks ahead of the clock, which would otherwise hide an overlap.
func Blocks(t *testing.T, s driver.Store) {
	const floor = 1 << 52
	last := int64(floor)
	for _, size := range []int{10, 20, 1} {
		g, err := s.Try(t.Context(), driver.Request{Name: "a", Kind: driver.Mutex, Owner: ownerid.New("test"), TTL: time.Hour, Floor: floor, Block: size})
		check(t, err)
		if g.First != last+1 || g.Last != last+int64(size) {
			t.Errorf("a block of %d after %d is %d to %d", size, last, g.First, g.Last)
		}
		last = g.Last
		_, err = s.Release(t.Context(), g.Hold)
		check(t, err)
	}
}
