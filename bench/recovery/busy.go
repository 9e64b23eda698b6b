package main

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	_ "github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

const (
	name    = "busy"
	clients = 4
	work    = 20 * time.Millisecond

	// settleTime is for how long after a fault a client may still succeed on the old master.
	settleTime = 4 * time.Second
)

// A deployment is a set of servers with one fault.
type deployment struct {
	url     string
	options redis.UniversalOptions
	fault   func() (master *redistest.Server) // returns when the servers are healthy again

	// maxPause is the longest time between a client's calls. Without pauses, nearly every failover
	// would strand a hold.
	maxPause time.Duration
}

func emptyRestart(tb testing.TB) deployment {
	s := redistest.Start(tb, redistest.Spec{})
	return deployment{url: s.URL(), options: redis.UniversalOptions{Addrs: []string{s.Addr()}}, fault: func() *redistest.Server {
		s.Kill()
		time.Sleep(time.Second)
		s.Restart()
		return s
	}}
}

func plannedFailover(tb testing.TB) deployment {
	g := redistest.StartGroup(tb, redistest.Spec{})
	d := deployment{url: g.URL(), options: redis.UniversalOptions{MasterName: redistest.GroupName}, fault: g.Failover, maxPause: 10 * work}
	for _, s := range g.Sentinels {
		d.options.Addrs = append(d.options.Addrs, s.Addr())
	}
	return d
}

// A turn acquires the lock, works and releases it.
type turn func(context.Context) error

func open(tb testing.TB, url string) *holdfast.Client {
	c, err := holdfast.Open(context.Background(), url, nil)
	servertest.Check(tb, err)
	tb.Cleanup(func() { _ = c.Close(context.Background()) })
	return c
}

func openHoldfast(tb testing.TB, d deployment) turn {
	c := open(tb, d.url)
	return func(ctx context.Context) error {
		return c.Do(ctx, name, func(context.Context, *holdfast.Lease) error {
			time.Sleep(work)
			return nil
		})
	}
}

func openRedsync(tb testing.TB, d deployment) turn {
	rdb := redis.NewUniversalClient(&d.options)
	tb.Cleanup(func() { _ = rdb.Close() })
	m := redsync.New(goredis.NewPool(rdb)).NewMutex(name, redsync.WithExpiry(30*time.Second), redsync.WithRetryDelay(5*time.Millisecond))
	return func(ctx context.Context) error {
		if err := m.LockContext(ctx); err != nil {
			return err
		}
		time.Sleep(work)
		_, err := m.Unlock()
		time.Sleep(5 * time.Millisecond) // It has no queue, so the others would rarely get a turn.
		return err
	}
}

// slowestRecovery measures the time from the end of a fault until every client has turns again.
func slowestRecovery(start func(testing.TB) deployment, open func(testing.TB, deployment) turn) func(testing.TB) time.Duration {
	return func(tb testing.TB) time.Duration {
		d := start(tb)
		var running sync.WaitGroup
		defer running.Wait()
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
		defer cancel()
		var settled atomic.Bool
		turns := make([][]time.Time, clients)
		for i := range turns {
			take := open(tb, d)
			running.Go(func() {
				for done := false; !done && ctx.Err() == nil; time.Sleep(rand.N(d.maxPause + 1)) {
					if take(ctx) == nil {
						turns[i], done = append(turns[i], time.Now()), settled.Load()
					}
				}
			})
		}
		time.Sleep(time.Second)
		master := d.fault()
		healthy := time.Now()
		hold := master.Do("DUMP", name)
		time.Sleep(settleTime / 2)
		if hold != nil && hold == master.Do("DUMP", name) {
			return stranded
		}
		time.Sleep(settleTime / 2)
		settled.Store(true)
		running.Wait()
		servertest.Check(tb, ctx.Err())
		var slowest time.Duration
		for _, times := range turns {
			slowest = max(slowest, resumed(times, healthy).Sub(healthy))
		}
		return slowest
	}
}

// resumed returns the first turn after healthy that no gap of a second follows.
func resumed(turns []time.Time, healthy time.Time) time.Time {
	first := turns[len(turns)-1]
	for _, t := range slices.Backward(turns) {
		if t.Before(healthy) || first.Sub(t) > time.Second {
			break
		}
		first = t
	}
	return first
}
