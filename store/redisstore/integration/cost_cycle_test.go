package integration

import (
	"context"
	"fmt"
	"runtime"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

func TestScriptCommandsPerCycle(t *testing.T) {
	t.Parallel()
	s := redistest.Start(t, redistest.Spec{})
	m := newMergeEnv(t, s.URL())
	check := func(what string, locks, want int) {
		t.Helper()
		var tries, releases []func()
		for _, r := range m.requests("k", locks) {
			r.TTL = script.LongTTL // a longer hold has more to do at its release
			tries, releases = append(tries, m.try(r, nil)), append(releases, m.release(r, true))
		}
		monitor, got := s.Monitor(), 0
		m.together(tries...)
		m.together(releases...)
		for _, c := range monitor.Commands() {
			if c.From == "lua" {
				got++
			}
		}
		if got != want {
			t.Errorf("%s: %d commands in scripts, want %d", what, got, want)
		}
	}
	check("one lock", 1, 14)
	if redistest.AtLeast(7, 0) {
		check("a batch", 16, 16*6+8)
	}
	s.Do("ACL", "SETUSER", "default", "-exists")
	check("a batch without EXISTS", 16, 16*9+5)
	if redistest.AtLeast(7, 0) {
		s.Do("ACL", "SETUSER", "default", "-mget")
		check("a batch without MGET", 16, 16*10+4)
	}
	if log := s.Do("ACL", "LOG").([]any); len(log) > 0 {
		t.Errorf("the server has logged refusals: %v", log)
	}
}

// TestAllocationsPerCycle counts for the whole process, go-redis included, so it does not run in
// parallel. The callers cannot be canceled, because such a call takes a goroutine on a slow machine.
func TestAllocationsPerCycle(t *testing.T) {
	locks, store := openStore(t, redistest.Start(t, redistest.Spec{}).URL(), *longTimeout)
	testhook.PauseRegistry(store)
	mergeEnv{t, waitContext(t), store}.warmUp()
	for _, c := range []struct {
		goroutines, cycles int
		allocs, bytes      uint64
	}{{1, 300, 30, 3100}, {64, 10, 19, 2400}} {
		run := func() {
			start, done := make(chan bool), make(chan error)
			for i := range c.goroutines {
				name := fmt.Sprint("order:", i)
				go func() {
					for range c.cycles {
						<-start
						lease, err := locks.Mutex(name, longTTL).Lock(context.Background())
						done <- err
						<-start
						done <- lease.Unlock()
					}
				}()
			}
			for range 2 * c.cycles {
				startTogether(t, store, start, c.goroutines)
				for range c.goroutines {
					if err := <-done; err != nil {
						t.Fatal(err)
					}
				}
			}
		}
		run() // fills the pools
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		run()
		runtime.ReadMemStats(&after)
		if testutil.Race { // a sync.Pool then drops a quarter of its values
			c.allocs, c.bytes = c.allocs+5, c.bytes+800
		}
		n := uint64(c.goroutines * c.cycles)
		if allocs, bytes := (after.Mallocs-before.Mallocs)/n, (after.TotalAlloc-before.TotalAlloc)/n; allocs > c.allocs || bytes > c.bytes {
			t.Errorf("%d goroutines: %d allocations and %d bytes per cycle, want at most %d and %d", c.goroutines, allocs, bytes, c.allocs, c.bytes)
		}
	}
}

// startTogether starts n calls. Several are sent in batches, however the machine schedules them.
func startTogether(t *testing.T, store *redisstore.Store, start chan<- bool, n int) {
	if n > 1 {
		defer testhook.TakeLanes(store)()
		defer testutil.Eventually(t, "all calls are queued", func() bool { return testhook.QueuedCalls(store) == n })
	}
	for range n {
		start <- true
	}
}
