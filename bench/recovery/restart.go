package main

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// settleTime is for how long after a restart the clients go on, so that a later stall shows.
const settleTime = 4 * time.Second

// slowestRecovery measures the time from an empty restart until every client has turns again.
func slowestRecovery(open func(testing.TB, deployment) turn) func(testing.TB) time.Duration {
	return func(tb testing.TB) time.Duration {
		s := redistest.Start(tb, redistest.Spec{})
		d := deployment{url: s.URL(), options: redis.UniversalOptions{Addrs: []string{s.Addr()}}}
		awaitFirstGrant(tb, d.url)
		var running sync.WaitGroup
		defer running.Wait()
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
		defer cancel()
		var settled atomic.Bool
		turns := make([][]time.Time, clients)
		for i := range turns {
			take := open(tb, d)
			running.Go(func() {
				for done := false; !done && ctx.Err() == nil; {
					if take(ctx, func(string) { time.Sleep(work) }) == nil {
						turns[i], done = append(turns[i], time.Now()), settled.Load()
					}
				}
			})
		}
		time.Sleep(time.Second)
		s.Kill()
		time.Sleep(time.Second)
		s.Restart()
		healthy := time.Now()
		time.Sleep(settleTime)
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

// awaitFirstGrant waits for the pause of a new server, so that the clients have turns before the fault.
func awaitFirstGrant(tb testing.TB, url string) {
	c, err := holdfast.Open(context.Background(), url, nil)
	servertest.Check(tb, err)
	defer c.Close(context.Background())
	l, err := c.Mutex("first", nil).TryLock(context.Background())
	servertest.Check(tb, err)
	servertest.Check(tb, l.Unlock())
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
