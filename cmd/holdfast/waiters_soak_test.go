//go:build linux && soak

package main

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/test/harness/stores"
)

func TestWaitersKeepTheirTimesUntilTheyAreKilled(t *testing.T) {
	eachStoreWithWaiters(t, func(t *testing.T, url string) {
		type wait struct {
			contest
			holder, waiter *process
			started, seen  time.Time
		}
		var waits []wait
		for _, kind := range []struct{ name, holder, waiter string }{
			{"plain", "run", "run"},
			{"fair", "run", "run --fair"},
			{"reader", "run --write", "run --shared"},
			{"writer", "run --shared", "run --write"},
			{"behind-reader", "run --shared", "run"},
			{"permit", "run --limit 1", "run --limit 1"},
			{"candidate", "elect", "elect"},
		} {
			if strings.Contains(url, "layout=string") && strings.Contains(kind.holder+kind.waiter, "--shared") {
				continue // That layout has no read-write locks.
			}
			w := wait{contest: newContest(t, url, kind.name)}
			w.holder = w.start(strings.Fields(kind.holder)...)
			w.await(w.holder)
			w.started = time.Now()
			w.waiter = w.start(strings.Fields(kind.waiter)...)
			w.await(w.holder, w.waiter)
			w.seen = time.Now()
			waits = append(waits, w)
		}
		time.Sleep(12 * time.Second) // Every store has refreshed its waiters by then.
		for _, w := range waits {
			const resolution = time.Second // of the clocks of S3 and Kubernetes
			_, ws := w.await(w.holder, w.waiter)
			if since := ws[0].Since; since.Before(w.started.Add(-resolution)) || since.After(w.seen.Add(resolution)) {
				t.Errorf("%s: the wait began at %v, want %v to %v", w.name, since, w.started, w.seen)
			}
			w.waiter.signal(syscall.SIGKILL)
		}
		killed := time.Now()
		for _, w := range waits {
			w.await(w.holder)
		}
		t.Logf("the killed waiters were gone within %v", time.Since(killed).Round(time.Second))
	}, stores.RedisCluster)
}
