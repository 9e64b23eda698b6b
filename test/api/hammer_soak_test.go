//go:build soak

package api

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil/faulty"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// Goroutines of several clients contend in real time over a lossy network. Only the
// locks protect the counters, so a violation of mutual exclusion shows up as a lost
// update or a data race.
func TestHammer(t *testing.T) {
	const clients, goroutines, rounds = 4, 8, 40
	var counters, entered [3]int // one per lock
	var mu sync.Mutex            // guards entered
	server := memstore.NewServer()
	var workers sync.WaitGroup
	for i := range clients {
		s, net := faulty.With(server.Store(), faulty.Interfaces{PatientRenewals: i, Watcher: i%2 == 1, Refiller: i >= 2})
		c, err := holdfast.New(s, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close(context.Background())
		if _, err := c.Holder(t.Context(), "first contact"); !errors.Is(err, holdfast.ErrNotHeld) {
			t.Fatal(err)
		}
		net.Plan(lossyNetwork)
		for range goroutines {
			workers.Go(func() {
				for range rounds {
					which := rand.N(len(counters))
					inside := func() { counters[which]++ }
					if useLock(t, c, fmt.Sprint("name ", which), inside) {
						mu.Lock()
						entered[which]++
						mu.Unlock()
					}
				}
			})
		}
	}
	workers.Wait()
	if counters != entered {
		t.Errorf("counted %v, entered %v times: updates were lost", counters, entered)
	}
	if n := entered[0] + entered[1] + entered[2]; n < clients*goroutines*rounds/10 {
		t.Errorf("test is ineffective: only %d acquires succeeded", n)
	}
}

// lossyNetwork drops or delays a fraction of the requests and replies.
func lossyNetwork(drivertest.Call) drivertest.Fault {
	switch rand.N(40) {
	case 0:
		return drivertest.Fault{LoseReply: true, Err: driver.ErrUnknown}
	case 1:
		return drivertest.Fault{LoseRequest: true, Err: driver.ErrUnknown}
	case 2:
		return drivertest.Fault{Before: rand.N(2 * time.Millisecond), After: rand.N(2 * time.Millisecond)}
	}
	return drivertest.Fault{}
}

// useLock tries to run inside under the lock, using randomly chosen operations. It
// reports whether it acquired the lock.
func useLock(t *testing.T, c *holdfast.Client, name string, inside func()) bool {
	m := c.Mutex(name, &holdfast.MutexOptions{TTL: 10 * time.Second})
	ctx, cancel := context.WithTimeout(t.Context(), rand.N(200*time.Millisecond))
	defer cancel()
	lock := m.Lock
	if rand.N(4) == 0 {
		lock = m.TryLock
	}
	l, err := lock(ctx)
	if err != nil {
		if !errors.Is(err, holdfast.ErrHeld) && !errors.Is(err, holdfast.ErrUnavailable) && !errors.Is(err, context.DeadlineExceeded) {
			t.Error(err)
		}
		return false
	}
	inside()
	if rand.N(4) == 0 {
		if err := l.Extend(context.Background(), 20*time.Second); err != nil && !errors.Is(err, holdfast.ErrUnavailable) {
			t.Error(err)
		}
	}
	if err := l.Check(); err != nil {
		t.Error(err)
	}
	if err := l.Unlock(); err != nil && !errors.Is(err, holdfast.ErrUnavailable) {
		t.Error(err)
	}
	return true
}
