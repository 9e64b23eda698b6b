package kvstore_test

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/kvmem"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

const crowdSize = 20

var (
	looseMutex = driver.Request{Kind: driver.Mutex}
	fairMutex  = driver.Request{Kind: driver.Mutex, Fair: true}
	reader     = driver.Request{Kind: driver.Read, Fair: true}
	writer     = driver.Request{Kind: driver.Write, Fair: true}
	onePermit  = driver.Request{Kind: driver.Permit, Fair: true, Permits: 1, Capacity: 2}
)

// fromNewClient completes r as a request that waits for x.
func fromNewClient(r driver.Request) driver.Request {
	r.Name, r.TTL, r.Queue = "x", 30*time.Second, true
	r.Owner = rand.Text() + ":1"
	return r
}

// addClients gives n clients a hold or a ticket, which they never renew. Its result releases the next of them.
func addClients(t *testing.T, s *kvmem.Server, n int, r driver.Request) (release func(n int)) {
	store := s.Link(0).Store(t)
	var owners []string
	for range n {
		r = fromNewClient(r)
		if _, err := store.Try(t.Context(), r); !errors.As(err, new(*driver.Busy)) {
			must(t, err)
		}
		owners = append(owners, r.Owner)
	}
	return func(n int) {
		for _, owner := range owners[:n] {
			if _, err := store.Release(t.Context(), driver.Hold{Name: "x", Owner: owner}); err != nil {
				t.Error(err)
			}
		}
		owners = slices.Delete(owners, 0, n)
	}
}

func TestOnlyWaitersThatNeedItWatch(t *testing.T) {
	for name, c := range map[string]struct {
		holder, waiter driver.Request
		ahead          int
		watches        int64
	}{
		"fair":               {fairMutex, fairMutex, crowdSize, 0},
		"permit":             {onePermit, onePermit, crowdSize, 0},
		"writer":             {reader, writer, crowdSize, 0},
		"few clients":        {fairMutex, fairMutex, 14, 1},
		"loose ticket":       {looseMutex, looseMutex, crowdSize, 1},
		"readers to be next": {writer, reader, crowdSize, 1},
	} {
		t.Run(name, func(t *testing.T) {
			on(t, kvmem.Watched, func(t *testing.T, s *kvmem.Server) {
				addClients(t, s, 1, c.holder)
				addClients(t, s, c.ahead, c.waiter)
				l, r := s.Link(ms), fromNewClient(c.waiter)
				store := l.Store(t)
				_, err := store.Try(t.Context(), r)
				busy, _ := errors.AsType[*driver.Busy](err)
				go store.Wait(t.Context(), r, busy)
				time.Sleep(time.Second)
				if n := l.WatchCalls.Load(); n != c.watches {
					t.Errorf("the waiter started %d watches, want %d", n, c.watches)
				}
			})
		})
	}
}

func TestLooseTicketBehindFairCrowdWatches(t *testing.T) {
	on(t, kvmem.Watched, func(t *testing.T, s *kvmem.Server) {
		addClients(t, s, crowdSize, fairMutex)
		l := s.Link(ms)
		go l.Client(t).Do(t.Context(), "x", nothing)
		time.Sleep(time.Second)
		if l.OpenWatches.Load() != 1 {
			t.Error("the waiter does not watch")
		}
	})
}

func TestWaiterWatchesFromTheFrontUntilItsGrant(t *testing.T) {
	on(t, kvmem.Exact, func(t *testing.T, s *kvmem.Server) {
		release, l := addClients(t, s, crowdSize, fairMutex), s.Link(ms)
		go func() {
			time.Sleep(time.Second)
			addClients(t, s, crowdSize, fairMutex)
			release(crowdSize - 7)
			time.Sleep(4 * time.Second)
			release(7)
		}()
		takes(t, 5*time.Second, 5010*ms, func() { lock(t, l.Client(t), &holdfast.MutexOptions{Fair: true}) })
		if started, open := l.WatchCalls.Load(), l.OpenWatches.Load(); started != 1 || open != 0 {
			t.Errorf("the holder has started %d watches, and %d are open", started, open)
		}
	})
}

func TestWaiterFarBackKeepsItsBounds(t *testing.T) {
	const faultAt = 5 * time.Second
	for name, c := range map[string]struct {
		fault       func(s *kvmem.Server, release func(int))
		least, most time.Duration
	}{
		"all ahead leave": {func(_ *kvmem.Server, release func(int)) { release(crowdSize) }, faultAt, faultAt + 1510*ms},
		"all ahead die":   {func(_ *kvmem.Server, release func(int)) { release(1) }, 30 * time.Second, 32 * time.Second},
		"erasure": {
			func(s *kvmem.Server, _ func(int)) { _ = s.Replace(s.Item(lockKey), nil) },
			faultAt + 30*time.Second, faultAt + 45*time.Second,
		},
		"outage": {func(s *kvmem.Server, release func(int)) {
			s.Disconnect(5 * time.Second)
			time.Sleep(5 * time.Second)
			release(crowdSize)
		}, faultAt + 5*time.Second, faultAt + 8*time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			on(t, kvmem.Watched, func(t *testing.T, s *kvmem.Server) {
				release := addClients(t, s, crowdSize, fairMutex)
				time.AfterFunc(faultAt, func() { c.fault(s, release) })
				takes(t, c.least, c.most, func() { lock(t, s.Link(ms).Client(t), &holdfast.MutexOptions{Fair: true}) })
			})
		})
	}
}

// conflictOnce makes the next write of l meet a conflict.
func conflictOnce(l *kvmem.Link) {
	l.FailNext(func(context.Context, func() error) error { return kvstore.ErrConflict })
}

func TestNewReaderMakesWayOnlyForCrowdOnLaggingServer(t *testing.T) {
	for name, c := range map[string]struct {
		start       func() *kvmem.Server
		readers     int
		idleLatency time.Duration
		least, most time.Duration
	}{
		"crowd":          {kvmem.Exact, crowdSize, ms, 700 * ms, 1000 * ms},
		"jitter":         {kvmem.Exact, crowdSize, 30 * ms, 0, 500 * ms},
		"few clients":    {kvmem.Exact, 8, ms, 0, 500 * ms},
		"distant client": {kvmem.Exact, crowdSize, 50 * ms, 0, 500 * ms},
		"object store":   {kvmem.Polled, crowdSize, ms, 0, 500 * ms},
	} {
		t.Run(name, func(t *testing.T) {
			on(t, c.start, func(t *testing.T, s *kvmem.Server) {
				addClients(t, s, c.readers, reader)
				l := s.Link(c.idleLatency)
				rw := l.Client(t).RWMutex("x", &holdfast.RWMutexOptions{Wait: 200 * ms}) // The lock is free, so that is enough.
				must(t, rw.RDo(t.Context(), nothing))
				time.Sleep(5 * time.Second)
				l.Latency.Store(int64(50 * ms))
				must(t, rw.RDo(t.Context(), nothing))

				conflictOnce(l)
				takes(t, 0, 500*ms, func() { must(t, rw.TryRDo(t.Context(), nothing)) })
				var lease *holdfast.Lease
				var err error
				conflictOnce(l)
				takes(t, c.least, c.most, func() { lease, err = rw.RLock(t.Context()) })
				must(t, err)
				conflictOnce(l)
				takes(t, 0, 300*ms, func() { must(t, lease.Unlock()) })
			})
		})
	}
}
