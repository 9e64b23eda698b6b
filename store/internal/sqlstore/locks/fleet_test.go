package locks

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// A link is one client's way to a oneLock.
type link struct {
	*oneLock
	fleet *fleet
	trip  time.Duration

	cut       atomic.Bool
	grants    atomic.Int64
	connected atomic.Bool
	listener  atomic.Pointer[sqlstore.Notices]
}

func (c *link) send(ctx context.Context, f func() error) error {
	if c.cut.Load() {
		<-ctx.Done()
		return sqlstore.NotSent(ctx.Err())
	}
	if !c.connected.Swap(true) {
		c.fleet.connections.Add(1)
	}
	time.Sleep(c.trip)
	defer time.Sleep(c.trip)
	return f()
}

func (c *link) Acquire(ctx context.Context, client string, ops []*sqlstore.Op) error {
	return c.send(ctx, func() error { return c.oneLock.Acquire(ctx, client, ops) })
}

func (c *link) Release(ctx context.Context, ops []*sqlstore.Op) error {
	return c.send(ctx, func() error { return c.oneLock.Release(ctx, ops) })
}

func (c *link) Poll(ctx context.Context, names []string) (rows []sqlstore.Row, err error) {
	err = c.send(ctx, func() error { rows, err = c.oneLock.Poll(ctx, names); return err })
	return rows, err
}

func (c *link) Stand(ctx context.Context, _ string, places []*sqlstore.Place) error {
	return c.send(ctx, func() error { return c.stand(c, places) })
}

func (c *link) Leave(ctx context.Context, ops []*sqlstore.Op) error {
	return c.send(ctx, func() error { return c.oneLock.Leave(ctx, ops) })
}

func (c *link) Listen(ctx context.Context, to sqlstore.Notices) error {
	if !c.notifies {
		return errors.ErrUnsupported
	}
	return c.send(ctx, func() error { return c.do("listen", func() { c.listener.Store(&to) }) })
}

func (c *link) Unlisten(ctx context.Context) error {
	c.listener.Store(nil)
	return c.send(ctx, func() error { return c.do("listen", func() {}) })
}

// notify delivers a notification after the trip to the client.
func (c *link) notify(deliver func(*sqlstore.Notices)) {
	if to := c.listener.Load(); to != nil && !c.cut.Load() {
		time.AfterFunc(c.trip, func() { deliver(to) })
	}
}

func (c *link) Refresh(ctx context.Context, ids []int64, ttl time.Duration) (n int, err error) {
	err = c.send(ctx, func() error { n, err = c.oneLock.Refresh(ctx, ids, ttl); return err })
	return n, err
}

func (c *link) Connections(ctx context.Context) (n sqlstore.Connections, err error) {
	err = c.send(ctx, func() error {
		return c.do("count", func() { n = sqlstore.Connections{Used: int(c.fleet.connections.Load()), Limit: c.fleet.limit} })
	})
	return n, err
}

// Inspect is called for the error of a wait that times out.
func (c *link) Inspect(context.Context, string) ([]sqlstore.Row, error) { return nil, nil }

func (c *link) OwnsPool() bool { return true }
func (c *link) PoolSize() int  { return 0 }

func (c *link) IdleConns() int {
	if c.connected.Load() {
		return 1
	}
	return 0
}

func (c *link) CloseIdle(keep int) {
	if keep == 0 && c.connected.Swap(false) {
		c.fleet.connections.Add(-1)
		if to := c.listener.Swap(nil); to != nil {
			to.Ended()
		}
	}
}

// A fleet has clients that take turns at one lock.
type fleet struct {
	*oneLock
	options holdfast.MutexOptions
	callers int                             // of each client
	turn    func(grant int64) time.Duration // the length of a hold
	limit   int                             // of connections

	links               []*link
	grants, connections atomic.Int64
	longestWait         atomic.Int64 // of those that have ended since measure was called
	random              *rand.Rand
	ctx                 context.Context
	running             sync.WaitGroup
}

// withFleet runs test on a server that notifies, and on one that does not.
func withFleet(t *testing.T, o holdfast.MutexOptions, test func(*testing.T, *fleet)) {
	t.Run("calls", func(t *testing.T) { withFleetOn(t, true, o, test) })
	t.Run("polls", func(t *testing.T) { withFleetOn(t, false, o, test) })
}

func withFleetOn(t *testing.T, notifies bool, o holdfast.MutexOptions, test func(*testing.T, *fleet)) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		f := &fleet{oneLock: newOneLock(t), options: o, callers: 1, limit: math.MaxInt32, ctx: ctx, random: rand.New(rand.NewPCG(1, 2))}
		f.turn = func(int64) time.Duration { return 5 * time.Millisecond }
		f.notifies = notifies
		defer f.running.Wait()
		defer cancel()
		test(t, f)
	})
}

// add starts n clients, and returns the last.
func (f *fleet) add(n int, trip time.Duration) *link {
	for range n {
		c := &link{oneLock: f.oneLock, fleet: f, trip: trip + time.Duration(f.random.Int64N(int64(trip/10)))}
		f.links = append(f.links, c)
		f.running.Go(c.work)
		time.Sleep(100 * time.Microsecond)
	}
	return f.links[len(f.links)-1]
}

// gather starts n near clients behind one long hold, and returns soon after that has ended.
func (f *fleet) gather(n int) {
	holder := f.open()
	f.lock(holder, "holder")
	f.add(n, time.Millisecond)
	time.Sleep(1100 * time.Millisecond)
	f.unlock(holder, "holder")
	time.Sleep(500 * time.Millisecond)
}

func (c *link) work() {
	f := c.fleet
	client, err := holdfast.New(New(c, driver.Profile{Name: "fake"}), nil)
	if err != nil {
		f.t.Error(err)
		return
	}
	defer client.Close(context.Background())
	var callers sync.WaitGroup
	for range f.callers {
		callers.Go(func() {
			for f.ctx.Err() == nil {
				began := time.Now()
				_ = client.Mutex("a", &f.options).Do(f.ctx, func(context.Context, *holdfast.Lease) error {
					c.grants.Add(1)
					f.longestWait.Store(max(f.longestWait.Load(), int64(time.Since(began))))
					time.Sleep(f.turn(f.grants.Add(1)))
					return nil
				})
			}
		})
	}
	callers.Wait()
}

// measure returns the grants and the statements per second during d.
func (f *fleet) measure(d time.Duration) (grants, statements float64) {
	f.mu.Lock()
	clear(f.calls)
	f.mu.Unlock()
	before := f.grants.Load()
	f.longestWait.Store(0)
	time.Sleep(d)
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.calls, "tickets counted")
	for _, n := range f.calls {
		statements += float64(n)
	}
	return float64(f.grants.Load()-before) / d.Seconds(), statements / d.Seconds()
}
