package shards

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil/kvmem"
)

// A quirk is a behavior that can be passed to another process.
type quirk int

const (
	healthy     quirk = iota
	crashes           // at its first shard
	failsOnOne        // always on the same shard
	stopsSlowly       // the first of its shards that it has to stop
)

const slowStop = 45 * time.Second

var errBadRow = errors.New("bad row")

func (q quirk) behavior(kill func()) (b behavior) {
	switch q {
	case crashes:
		b.start = func(int) error { kill(); return errBadRow }
	case failsOnOne:
		b.start = func(shard int) error {
			if shard == 7 {
				return errBadRow
			}
			return nil
		}
	case stopsSlowly:
		var stopped atomic.Bool
		b.stopping = func() time.Duration {
			if stopped.Swap(true) {
				return time.Millisecond
			}
			return slowStop
		}
	}
	return b
}

// watch returns the mean and the least number of served shards in the next d. It calls each
// between its samples.
func (f *fleet) watch(d time.Duration, each func()) (mean float64, least int) {
	sum, samples, least := 0, 0, f.shards
	for start := time.Now(); time.Since(start) < d; time.Sleep(250 * time.Millisecond) {
		each()
		n := f.served()
		sum, samples, least = sum+n, samples+1, min(least, n)
	}
	return float64(sum) / float64(samples), least
}

// awaitServed returns the time until the live workers serve n shards.
func (f *fleet) awaitServed(n int, target time.Duration) time.Duration {
	f.Helper()
	start := time.Now()
	for ; f.count(func(c claim) bool { _, ok := f.live[c.Worker]; return ok }) < n; time.Sleep(100 * time.Millisecond) {
		if time.Since(start) > target+f.slack {
			f.Fatalf("fewer than %d shards are served after %v", n, time.Since(start))
		}
	}
	return time.Since(start)
}

// restartIfEnded restarts the newest worker, as a supervisor would.
func (f *fleet) restartIfEnded(q quirk) {
	select {
	case <-f.live[f.started-1].ended:
		f.remove(f.started - 1)
		f.add(1, q)
	default:
	}
}

// badWorkers are the scenarios for 24 shards in which one worker or shard is at fault.
var badWorkers = map[string]func(*fleet){
	"crash loop": func(f *fleet) {
		f.start(3, healthy)
		before := len(f.all())
		f.add(1, crashes)
		mean, least := f.watch(2*ttl, func() { f.restartIfEnded(crashes) })
		f.Logf("beside %d crashes, %.1f shards were served on average, and at least %d", f.started-4, mean, least)
		if starts := len(f.all()) - before; mean < 15 || starts > 0 && f.slack == 0 {
			f.Errorf("want an average of at least 15; the healthy workers have started %d shards", starts)
		}
		f.step("end of the loop", ttl+4*interval, anyNumber, func() { f.remove(f.started - 1).leave() })
	},
	"failing shard": func(f *fleet) {
		f.add(3, failsOnOne)
		f.awaitServed(23, 4*interval)
		mean, least := f.watch(2*ttl, func() {})
		f.Logf("%.1f shards were served on average, and at least %d", mean, least)
		if mean < 22.5 || least < 23 && f.slack == 0 {
			f.Error("want 23")
		}
	},
	"slow stop": func(f *fleet) {
		f.add(2, healthy)
		f.step("start", 4*interval, anyNumber, func() { f.add(1, stopsSlowly) })
		before, leaving := len(f.all()), f.remove(2)
		leaving.leave()
		took := f.awaitServed(23, 10*time.Second)
		f.Logf("the other shards were served after %.1f s", took.Seconds())
		if took > slowStop/2 {
			f.Error("they have waited for the slow one")
		}
		if holders, err := f.locks.HoldersOf(f.Context(), "group"); len(holders) != 3 {
			f.Errorf("%d workers have permits (%v), want the departing one too", len(holders), err)
		}
		<-leaving.ended
		f.step("end of the stop", 2*interval, anyNumber, func() {})
		if moves := len(f.all()) - before; moves != 8 {
			f.Errorf("%d shards have moved, want 8", moves)
		}
	},
}

func TestBadWorkersInVirtualTime(t *testing.T) {
	for name, run := range badWorkers {
		t.Run(name, func(t *testing.T) {
			simulate(t, 24, func(s simulation) {
				defer s.checkExclusion(s.T)
				run(s.fleet)
			})
		})
	}
}

// Kubernetes, S3 and MongoDB give a permit's times less exactly than the other stores.
func TestCrashLoopOnConditionalWrites(t *testing.T) {
	for _, start := range []func() *kvmem.Server{kvmem.Polled, kvmem.Watched, kvmem.Exact} {
		synctest.Test(t, func(t *testing.T) {
			server := start()
			s := newSimulation(t, 24, func() (*holdfast.Client, func(), func()) {
				net := drivertest.NewFaulty(server.Link(0).Store(t))
				locks, _ := holdfast.New(net, nil)
				t.Cleanup(func() { _ = locks.Close(t.Context()) })
				return locks, func() { net.Partition(holdfast.ErrUnavailable) }, net.Heal
			})
			defer s.checkExclusion(t)
			badWorkers["crash loop"](s.fleet)
		})
	}
}

// The permit and the notice expire at different times, and no order may bring back the share.
func TestWorkerThatIsKilledWhileLeavingStaysGone(t *testing.T) {
	for after := interval; after < ttl; after += 3 * interval {
		simulate(t, 24, func(s simulation) {
			s.add(2, healthy)
			s.step("start", 4*interval, anyNumber, func() { s.add(1, stopsSlowly) })
			s.step("departure", 0, 8, func() {
				leaving := s.remove(2)
				leaving.leave()
				time.Sleep(after)
				leaving.kill()
				time.Sleep(3 * ttl)
			})
		})
	}
}
