package shards

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
)

const ttl, interval = 30 * time.Second, 2 * time.Second

// controls are what can happen to a worker.
type controls struct {
	leave, kill, freeze, thaw func()
	ended                     <-chan struct{}
}

// A fleet is a group of workers on one store.
type fleet struct {
	*testing.T
	history
	shards int
	slack  time.Duration // how much longer than its target a change may take

	spawn  func(id int, q quirk) controls
	outage func(time.Duration)
	locks  *holdfast.Client

	live    map[int]controls
	started int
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

// start starts the first workers together.
func (f *fleet) start(workers int, q quirk) {
	f.Helper()
	f.step("start", 4*interval, anyNumber, func() { f.add(workers, q) })
}

// add starts n more workers.
func (f *fleet) add(n int, q quirk) {
	for range n {
		f.live[f.started] = f.spawn(f.started, q)
		f.started++
	}
}

func (f *fleet) remove(id int) controls {
	defer delete(f.live, id)
	return f.live[id]
}

// run takes a group of at least four workers through every kind of change.
func (f *fleet) run(workers int) {
	defer f.checkExclusion(f.T)
	f.start(workers, healthy)
	f.step("join", 4*interval, f.shards/(workers+1), func() { f.add(1, healthy) })
	f.step("rest", 0, 0, func() {
		f.checkOtherNumberIsRefused()
		time.Sleep(ttl / 3)
	})
	f.step("departure", 4*interval, f.share(0), func() { f.remove(0).leave() })
	f.step("crash", ttl+4*interval, f.share(1), func() { f.remove(1).kill() })
	frozen := f.remove(2)
	f.step("freeze", ttl+4*interval, f.share(2), frozen.freeze)
	f.live[2] = frozen
	f.step("thaw", 6*interval, f.shards/len(f.live), frozen.thaw)
	f.step("outage", ttl+6*interval, anyNumber, func() { f.outage(ttl + 2*interval) })
}

func (f *fleet) checkOtherNumberIsRefused() {
	ctx, cancel := context.WithTimeout(f.Context(), ttl)
	defer cancel()
	err := work(ctx, f.locks, -1, 7, behavior{}, f.record)
	want := fmt.Sprintf("running with %d shards, and this worker has 7", f.shards)
	if _, ok := errors.AsType[*holdfast.LimitError](err); !ok || !strings.Contains(err.Error(), want) {
		f.Errorf("a worker with another number of shards got %v", err)
	}
}

// A simulation is a fleet in virtual time.
type simulation struct {
	*fleet
	connect func() (locks *holdfast.Client, cut, heal func())
}

func newSimulation(t *testing.T, shards int, connect func() (*holdfast.Client, func(), func())) simulation {
	s := simulation{&fleet{T: t, shards: shards, live: make(map[int]controls)}, connect}
	s.locks, _, _ = connect()
	s.spawn = func(id int, q quirk) controls { return s.spawnWith(id, q.behavior) }
	return s
}

// simulate runs a test on the memory store.
func simulate(t *testing.T, shards int, test func(simulation)) {
	synctest.Test(t, func(t *testing.T) {
		lab := holdfasttest.New()
		t.Cleanup(lab.Close)
		s := newSimulation(t, shards, func() (*holdfast.Client, func(), func()) {
			c := lab.Client(nil)
			return c.Client, c.Partition, c.Heal
		})
		s.outage = func(d time.Duration) { lab.Freeze(); time.Sleep(d); lab.Thaw() }
		test(s)
	})
}

// spawnWith starts a worker. Its behavior can kill it.
func (s simulation) spawnWith(id int, behave func(kill func()) behavior) controls {
	ctx, leave := context.WithCancel(s.Context())
	locks, cut, heal := s.connect()
	ended := make(chan struct{})
	end := sync.OnceFunc(func() { close(ended) })
	kill := func() { cut(); leave(); end() }
	var running sync.WaitGroup
	s.Cleanup(running.Wait)
	running.Go(func() {
		defer end()
		if err := work(ctx, locks, id, s.shards, behave(kill), s.record); err != context.Canceled {
			s.Errorf("worker %d: %v", id, err)
		}
	})
	return controls{leave: leave, kill: kill, freeze: cut, thaw: heal, ended: ended}
}

func TestGroupInVirtualTime(t *testing.T) {
	for shards, workers := range map[int]int{24: 4, 8: 7, 101: 9} {
		simulate(t, shards, func(s simulation) { s.run(workers) })
	}
}

// The oldest workers treat newcomers differently than the first ones treat each other.
func TestOldGroupMovesOnlyTheNecessaryShards(t *testing.T) {
	simulate(t, 26, func(s simulation) {
		defer s.checkExclusion(s.T)
		s.step("start", interval+100*time.Millisecond, 26, func() { s.add(3, healthy) })
		s.step("rest", 0, 0, func() { time.Sleep(ttl) })
		s.step("join", 3*interval, 26/4, func() { s.add(1, healthy) })
		s.step("rest", 0, 0, func() { time.Sleep(ttl) })
		s.step("departure", 2*interval, s.share(0), func() { s.remove(0).leave() })
		s.step("many joins", ttl/2+3*interval, 10*2, func() { s.add(10, healthy) })
		s.step("rest", 0, 0, func() { time.Sleep(ttl) })
	})
}
