//go:build soak && linux

package clients

import (
	"crypto/rand"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

const (
	turnTime  = 50 * time.Millisecond  // a turn on the busy name, or that of a successor
	briefTime = 500 * time.Millisecond // some leases of this length span the promotion
	// rivalDelay lets a rival ask the new master for a name that the old one has granted.
	rivalDelay = 1500 * time.Millisecond
	// The burst lasts until the new master is known. Each holder starts leases while writes are lost.
	burstSize, burstInterval = 20, 175 * time.Millisecond
	// recoveryTime is that of the guarantees.
	recoveryTime = 5 * time.Second
)

// bursts admits one workload at a time to its densest seconds and its command, so that groups which
// run side by side do not starve their servers.
var bursts sync.Mutex

// A workload is the use of locks around one failover. The holders take turns on a busy name, and
// keep starting brief and long leases on new names, for which others wait.
type workload struct {
	testing.TB
	holders []holder
	prefix  string

	commanded       chan struct{} // closed when the command has returned
	stop, stopLong  chan struct{} // end the new calls, and the long leases
	starting, calls sync.WaitGroup
	long            []*lease

	mu     sync.Mutex // guards leases
	leases []*lease
}

// failOverUnderLoad calls command under load, when the group has settled, and judges the leases.
// Command reports whether the master is going to change.
func failOverUnderLoad(tb testing.TB, g *redistest.Group, holders []holder, command func(master *redistest.Server) bool) verdict {
	old := awaitSettled(tb, g)
	w := &workload{
		TB: tb, holders: holders, prefix: rand.Text()[:4] + "-",
		commanded: make(chan struct{}), stop: make(chan struct{}), stopLong: make(chan struct{}),
	}
	tb.Cleanup(func() { w.starting.Wait(); w.calls.Wait() })
	// A new server pauses before its first lock. Otherwise the failover would come before any lease.
	w.takeTurn(holders[0], w.prefix+"first")
	w.start()
	time.Sleep(time.Second)

	from := monotonic()
	changes := func() bool {
		defer close(w.commanded)
		return command(old)
	}()
	commanded, master := monotonic(), old
	eventually(tb, "the failover has ended", func() bool {
		if changes {
			master = successor(g, old)
		}
		return master != nil && monotonic()-commanded > recoveryTime
	})
	until := monotonic()
	close(w.stop)
	w.starting.Wait()

	// A stranded lock would expire during the other steps, so this one comes first.
	stranded := remaining(master, w.freeNames())
	w.awaitRenewals(master)
	close(w.stopLong)
	finished := make(chan struct{})
	go func() { w.calls.Wait(); close(finished) }()
	testutil.Receive(tb, "the end of all calls", finished)
	stranded = append(stranded, remaining(master, w.freeNames())...)
	return judge(w.leases, stranded, from, until)
}

func (w *workload) start() {
	bursts.Lock()
	for _, h := range w.holders {
		w.calls.Go(func() {
			for w.pause(h.rest) {
				w.takeTurn(h, w.prefix+"busy")
			}
		})
	}
	w.starting.Go(func() {
		var brief []*lease
		for i := 0; i < burstSize && w.pause(burstInterval); i++ {
			brief = append(brief, w.startBrief(i))
			w.startLong(i)
		}
		for _, l := range brief {
			w.await(nil, l)
		}
		w.calls.Go(func() { <-w.commanded; bursts.Unlock() })
		for i := burstSize; w.pause(time.Second); i++ {
			w.startBrief(i)
			w.startLong(i)
		}
	})
}

// pause reports whether the workload goes on after d.
func (w *workload) pause(d time.Duration) bool {
	time.Sleep(d)
	return !isClosed(w.stop) && w.Context().Err() == nil
}

// pair returns two different holders. Successive numbers give every pair.
func (w *workload) pair(i int) (first, second holder) {
	n := len(w.holders)
	return w.holders[i%n], w.holders[(i+1+i/n%(n-1))%n]
}

// startBrief starts a brief lease. Every other one is handed over to a waiter.
func (w *workload) startBrief(i int) *lease {
	h, next := w.pair(i + 2)
	l := w.newLease(h, fmt.Sprint(w.prefix, "brief-", i))
	w.calls.Go(func() {
		w.hold(h, l, func() {
			if i%2 == 0 {
				w.calls.Go(func() { w.takeTurn(next, l.name) })
			}
			time.Sleep(briefTime)
		})
	})
	return l
}

// startLong starts a long lease, and a rival that waits for it.
func (w *workload) startLong(i int) {
	h, rival := w.pair(i)
	l := w.newLease(h, fmt.Sprint(w.prefix, "long-", i))
	w.long = append(w.long, l)
	w.calls.Go(func() {
		w.hold(h, l, func() {
			time.Sleep(rivalDelay)
			w.calls.Go(func() { w.takeTurn(rival, l.name) })
			w.await(w.stopLong, l)
		})
	})
}

func (w *workload) takeTurn(h holder, name string) {
	w.hold(h, w.newLease(h, name), func() { time.Sleep(turnTime) })
}

func (w *workload) newLease(h holder, name string) *lease {
	l := &lease{holder: h.name, name: name, asked: monotonic(), begun: make(chan struct{}), finished: make(chan struct{})}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.leases = append(w.leases, l)
	return l
}

func (w *workload) snapshot() []*lease {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.leases)
}

// hold makes h acquire l, and keep it until work returns.
func (w *workload) hold(h holder, l *lease, work func()) {
	unlock := h.lock(l)
	if w.await(l.begun, l); isClosed(l.begun) {
		work()
		unlock()
		w.await(nil, l)
	}
}

// await waits for an event, or for the end of the call or of the test.
func (w *workload) await(event <-chan struct{}, l *lease) {
	select {
	case <-event:
	case <-l.finished:
	case <-w.Context().Done():
	}
}

// awaitRenewals waits until each long lease has ended, or its TTL has risen on the master.
func (w *workload) awaitRenewals(master *redistest.Server) {
	pending, last := slices.Clone(w.long), map[string]int64{}
	eventually(w, "the new master has renewed the long leases", func() bool {
		pending = slices.DeleteFunc(pending, func(l *lease) bool {
			if !isClosed(l.begun) || isClosed(l.finished) {
				return isClosed(l.finished)
			}
			before, ttl := last[l.name], master.Do("PTTL", l.name).(int64)
			last[l.name] = ttl
			return before > 0 && ttl > before
		})
		return len(pending) == 0
	})
}

// freeNames returns the names on which all calls have finished.
func (w *workload) freeNames() (names []string) {
	inUse := map[string]bool{}
	for _, l := range w.snapshot() {
		inUse[l.name] = inUse[l.name] || !isClosed(l.finished)
	}
	for name, used := range inUse {
		if !used {
			names = append(names, name)
		}
	}
	return names
}

// remaining returns the names that the master goes on holding for the time of recovery.
func remaining(master *redistest.Server, names []string) []string {
	for start := time.Now(); ; time.Sleep(100 * time.Millisecond) {
		names = slices.DeleteFunc(names, func(name string) bool { return master.Do("EXISTS", name) == int64(0) })
		if len(names) == 0 || time.Since(start) > recoveryTime {
			return names
		}
	}
}
