package main

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// longestPause measures the longest time between two turns of a client in a planned Sentinel
// failover. A turn counts only if the new master has its hold, because the old one goes on granting
// locks that exclude nobody.
func longestPause(open func(testing.TB, deployment) turn) func(testing.TB) time.Duration {
	return func(tb testing.TB) time.Duration {
		g := redistest.StartGroup(tb, redistest.Spec{Defaults: true})
		d := deployment{url: g.URL(), options: redis.UniversalOptions{MasterName: redistest.GroupName}}
		for _, s := range g.Sentinels {
			d.options.Addrs = append(d.options.Addrs, s.Addr())
		}
		awaitFirstGrant(tb, d.url)
		replicas := map[*redistest.Server]*redis.Client{}
		for _, s := range g.Servers[1:] {
			replicas[s] = redis.NewClient(&redis.Options{Addr: s.Addr(), MaxRetries: -1})
			tb.Cleanup(func() { _ = replicas[s].Close() })
		}

		var running sync.WaitGroup
		defer running.Wait()
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
		defer cancel()
		var master atomic.Pointer[redistest.Server] // set when the failover has ended
		turns := make([]map[*redistest.Server][]time.Time, clients)
		for i := range turns {
			take := open(tb, d)
			turns[i] = map[*redistest.Server][]time.Time{}
			running.Go(func() {
				for done := false; !done && ctx.Err() == nil; {
					_ = take(ctx, func(owner string) { // A failed call lengthens the pause.
						began := time.Now()
						time.Sleep(work)
						for s, rdb := range replicas {
							if isHeldBy(ctx, rdb, owner) {
								turns[i][s], done = append(turns[i][s], began), done || s == master.Load()
							}
						}
					})
				}
			})
		}
		time.Sleep(time.Second)
		start := time.Now()
		g.Sentinels[0].Do("SENTINEL", "FAILOVER", redistest.GroupName)
		testutil.Eventually(tb, "the old master is a replica", func() bool {
			time.Sleep(200 * time.Millisecond)
			role, err := g.Servers[0].TryDo("ROLE")
			return err == nil && role.([]any)[0] != "master"
		})
		master.Store(g.Master())
		running.Wait()
		servertest.Check(tb, ctx.Err())
		var longest time.Duration
		for _, byServer := range turns {
			longest = max(longest, longestGap(byServer[master.Load()], start))
		}
		return longest
	}
}

// isHeldBy reports whether the lock is redsync's string or Holdfast's hash with this owner.
func isHeldBy(ctx context.Context, rdb *redis.Client, owner string) bool {
	return rdb.Get(ctx, name).Val() == owner ||
		slices.ContainsFunc(rdb.HKeys(ctx, name).Val(), func(field string) bool { return strings.HasPrefix(field, owner) })
}

// longestGap returns the longest time without a turn, from start to the last turn.
func longestGap(turns []time.Time, start time.Time) (longest time.Duration) {
	for _, t := range turns {
		if t.After(start) {
			longest, start = max(longest, t.Sub(start)), t
		}
	}
	return longest
}
