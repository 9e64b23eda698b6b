package kvstore_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/kvmem"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

const (
	ms      = time.Millisecond
	lockKey = "locks/x"
)

var servers = map[string]func() *kvmem.Server{"polled": kvmem.Polled, "watched": kvmem.Watched, "exact": kvmem.Exact}

// onServers runs f in virtual time on each kind of server.
func onServers(t *testing.T, f func(*testing.T, *kvmem.Server)) {
	for name, start := range servers {
		t.Run(name, func(t *testing.T) { on(t, start, f) })
	}
}

func on(t *testing.T, start func() *kvmem.Server, f func(*testing.T, *kvmem.Server)) {
	synctest.Test(t, func(t *testing.T) { f(t, start()) })
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// lock waits for the mutex x.
func lock(t *testing.T, c *holdfast.Client, o *holdfast.MutexOptions) *holdfast.Lease {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	t.Cleanup(cancel)
	lease, err := c.Mutex("x", o).Lock(ctx)
	must(t, err)
	t.Cleanup(func() { _ = lease.Check() }) // keeps it from being collected
	return lease
}

func nothing(context.Context, *holdfast.Lease) error { return nil }

// free reports whether a new process gets x with one attempt.
func free(t *testing.T, l *kvmem.Link) bool {
	t.Helper()
	err := l.Client(t).Mutex("x", nil).TryDo(t.Context(), nothing)
	if !errors.Is(err, holdfast.ErrHeld) {
		must(t, err)
	}
	return err == nil
}

// request returns a request for x whose owner never renews or releases anything.
func request(ttl time.Duration) driver.Request {
	return driver.Request{Name: "x", Kind: driver.Mutex, Owner: fmt.Sprint("dead:", rand.Int64()), TTL: ttl}
}

func acquire(t *testing.T, s *kvstore.Store, ttl time.Duration) driver.Hold {
	t.Helper()
	g, err := s.Try(t.Context(), request(ttl))
	must(t, err)
	return g.Hold
}

// takes fails the test unless f takes from least to most.
func takes(t *testing.T, least, most time.Duration, f func()) {
	t.Helper()
	start := time.Now()
	f()
	if d := time.Since(start); d < least || d > most {
		t.Errorf("took %v, want %v to %v", d, least, most)
	}
}
