package shards

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
)

const ttl, interval = 30 * time.Second, 2 * time.Second

// controls are what can happen to a worker.
type controls struct{ leave, kill, freeze, thaw func() }

// A fleet is a group of workers on one store.
type fleet struct {
	*testing.T
	history
	shards int
	slack  time.Duration // how much longer than its target a change may take

	spawn  func(id int) controls
	outage func(time.Duration)
	locks  *holdfast.Client

	live map[int]controls
}

func (f *fleet) balanced() bool {
	sum, least, most := 0, f.shards, 0
	for id := range f.live {
		n := f.share(id)
		sum, least, most = sum+n, min(least, n), max(most, n)
	}
	return sum == f.shards && most-least <= 1
}

// anyNumber stands for the moves of several changes at once.
const anyNumber = -1

// step makes a change, and checks that the group settles with the given number of moves.
func (f *fleet) step(name string, target time.Duration, moves int, change func()) {
	f.Helper()
	before := len(f.all())
	change()
	start := time.Now()
	for ; !f.balanced(); time.Sleep(100 * time.Millisecond) {
		if time.Since(start) > target+f.slack {
			f.Fatalf("%s: not settled after %v", name, time.Since(start))
		}
	}
	f.Logf("%s: settled in %.1f s; the target is %v", name, time.Since(start).Seconds(), target)
	time.Sleep(2 * interval)
	if got := len(f.all()) - before; moves != anyNumber && (got != moves || !f.balanced()) {
		f.Errorf("%s: %d shards have moved, want %d and a balance", name, got, moves)
	}
}

// run takes a group of at least four workers through every kind of change.
func (f *fleet) run(workers int) {
	f.claims, f.live = make(map[[3]int64]claim), make(map[int]controls)
	defer f.checkExclusion(f.T)
	remove := func(id int) controls {
		defer delete(f.live, id)
		return f.live[id]
	}
	f.step("start", 4*interval, anyNumber, func() {
		for id := range workers {
			f.live[id] = f.spawn(id)
		}
	})
	f.step("join", 4*interval, f.shards/(workers+1), func() { f.live[workers] = f.spawn(workers) })
	f.step("rest", 0, 0, func() {
		f.checkOtherNumberIsRefused()
		time.Sleep(ttl / 3)
	})
	f.step("departure", 4*interval, f.share(0), func() { remove(0).leave() })
	f.step("crash", ttl+4*interval, f.share(1), func() { remove(1).kill() })
	frozen := remove(2)
	f.step("freeze", ttl+4*interval, f.share(2), frozen.freeze)
	f.live[2] = frozen
	f.step("thaw", 6*interval, f.shards/len(f.live), frozen.thaw)
	f.step("outage", ttl+6*interval, anyNumber, func() { f.outage(ttl + 2*interval) })
}

func (f *fleet) checkOtherNumberIsRefused() {
	ctx, cancel := context.WithTimeout(f.Context(), ttl)
	defer cancel()
	err := work(ctx, f.locks, -1, 7, f.record)
	want := fmt.Sprintf("running with %d shards, and this worker has 7", f.shards)
	if _, ok := errors.AsType[*holdfast.LimitError](err); !ok || !strings.Contains(err.Error(), want) {
		f.Errorf("a worker with another number of shards got %v", err)
	}
}

func TestGroupInVirtualTime(t *testing.T) {
	for shards, workers := range map[int]int{24: 4, 8: 7, 101: 9} {
		synctest.Test(t, func(t *testing.T) {
			lab := holdfasttest.New()
			t.Cleanup(lab.Close)
			f := &fleet{T: t, shards: shards, locks: lab.Client(nil).Client}
			f.outage = func(d time.Duration) { lab.Freeze(); time.Sleep(d); lab.Thaw() }
			f.spawn = func(id int) controls {
				ctx, leave := context.WithCancel(t.Context())
				c, done := lab.Client(nil), make(chan error)
				go func() { done <- work(ctx, c.Client, id, shards, f.record) }()
				t.Cleanup(func() {
					if err := <-done; err != context.Canceled {
						t.Errorf("worker %d: %v", id, err)
					}
				})
				return controls{leave: leave, kill: c.Partition, freeze: c.Partition, thaw: c.Heal}
			}
			f.run(workers)
		})
	}
}
