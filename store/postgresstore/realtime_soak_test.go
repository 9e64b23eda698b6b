//go:build soak

package postgresstore

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

func TestStaleConnections(t *testing.T) {
	t.Parallel()
	forEachOpener(t, func(t *testing.T, open func(place) store) {
		p, link := linked(t)
		s := open(p)
		s.release(s.acquire("a"))   // A holder's watches would keep the connection in use.
		time.Sleep(2 * time.Second) // pgx checks a connection that was idle for a second
		link.Reset()
		s.acquire("a")
	})
}

// A holder's watches use its connection every second, so pgx does not check that before the next statement.
func TestResetOfABusyConnectionFailsNoCall(t *testing.T) {
	t.Parallel()
	forEachOpener(t, func(t *testing.T, open func(place) store) {
		p, link := linked(t)
		c, err := holdfast.New(open(p).Store, nil)
		check(t, err)
		defer c.Close(t.Context())
		for range 3 {
			lease, err := c.Mutex("a", nil).TryLock(t.Context())
			check(t, err)
			link.Reset()
			check(t, lease.Unlock())
			link.Reset()
		}
	})
}

func TestCloseWithSilentServer(t *testing.T) {
	p, link := linked(t)
	s := p.open()
	s.acquire("a")
	link.DropRequests(toHex("silent"))
	done := async(func() error { return s.try("silent") })
	link.WaitRequest(t, toHex("silent"))
	start := time.Now()
	check(t, s.Close(t.Context()))
	wantError(t, <-done, holdfast.ErrClosed, "")
	if d := time.Since(start); d > 3*time.Second {
		t.Errorf("Close took %v", d)
	}
}

func TestNoClientStarves(t *testing.T) {
	server := pgtest.Start(t, pgtest.Options{})
	for _, addr := range []string{server.Addr(), server.StartBouncer(t).Addr()} {
		p := newPlace(t, server).via(addr)
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		var wg sync.WaitGroup
		grants := make([]int, 3)
		for i := range grants {
			m := p.client().Mutex("a", nil)
			wg.Go(func() {
				for lease, err := m.Lock(ctx); err == nil; lease, err = m.Lock(ctx) {
					grants[i]++
					time.Sleep(5 * time.Millisecond)
					lease.Unlock()
				}
			})
		}
		wg.Wait()
		cancel()
		if t.Log(grants); slices.Min(grants)*5 <= slices.Max(grants) {
			t.Error("the shares are too uneven")
		}
	}
}

// Behind PgBouncer, a waiter gets no notifications.
func TestPollingWaiterIsNotStarved(t *testing.T) {
	t.Parallel()
	server := pgtest.Start(t, pgtest.Options{})
	p := newPlace(t, server).via(server.StartBouncer(t).Addr())
	backendtest.WaiterGetsTurns(t, p.client(), p.client())
}

func TestManyHolds(t *testing.T) {
	const n = 10_000
	p := shared(t)
	c := p.client()
	heap := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	leases := make([]*holdfast.Lease, n)
	each := func(f func(i int) error) {
		var wg sync.WaitGroup
		for first := range 64 {
			wg.Go(func() {
				for i := first; i < n && !t.Failed(); i += 64 {
					if err := f(i); err != nil {
						t.Error(err)
					}
				}
			})
		}
		wg.Wait()
	}
	before := heap()
	each(func(i int) (err error) {
		leases[i], err = c.Mutex(fmt.Sprint("order:", i), &holdfast.MutexOptions{TTL: 9 * time.Second}).Lock(t.Context())
		return err
	})
	time.Sleep(10 * time.Second)
	bytes := (heap() - before) / n
	statements := record{p.exec("SELECT count(DISTINCT xmin::text) FROM holdfast_locks")}.int(0)
	conns := record{p.exec("SELECT count(*) FROM pg_stat_activity WHERE usename = user AND application_name = 'holdfast'")}.int(0)
	t.Logf("%d bytes per lock, %d statements per round of renewals, %d connections", bytes, statements, conns)
	if bytes > 1536 || conns > 4 || statements > 2*n/500 { // Each group that is due together ends with a partial batch.
		t.Error("the locks cost too much")
	}
	each(func(i int) error { return leases[i].Unlock() })
}
