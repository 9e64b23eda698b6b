//go:build soak && unix

package chaos

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
)

const seededHeader = `| Store | Faults | Grants | Leaders observed, wrongly | Runs, early | Latch calls, wrong | Handles claimed, wrongly | Overlaps | Inversions | Stale writes, reads | Lost updates | Unfenced: stale writes, reads, lost | Free but unused |
| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |`

// TestSeededChaos runs all kinds of locks on each store while faults overlap and repeat.
func TestSeededChaos(t *testing.T) {
	seed, duration := seededSettings(t)
	chosen := sample.Pick(t.Name(), 1, faultedStores())
	fmt.Printf("SEED=%d DURATION=%v\n\n%s\n", seed, duration, seededHeader)
	for _, s := range chosen {
		t.Run(s.Name, func(t *testing.T) {
			cells := "did not finish"
			defer func() { fmt.Printf("| %s | %s |\n", s.Name, cells) }()
			r := newSeededRun(t, deploy(t, s, longTTL))
			defer func() {
				if t.Failed() {
					t.Logf("repeat the faults with: make chaos SEED=%d DURATION=%v STORE=%s", seed, duration, s.Name)
					t.Logf("the history is in %s", r.saveHistory())
				}
			}()
			r.execute(seed, duration)
			v, idle := r.judge(fenced, r.locks...)
			cells = r.cells(v, idle)
			for _, failure := range v.failures(exceptions{}) {
				t.Error(failure)
			}
		})
	}
}

// seededSettings reads SEED and DURATION. The defaults are for the soak.
func seededSettings(t *testing.T) (uint64, time.Duration) {
	if os.Getenv("FAULT") != "" {
		if os.Getenv("SEED")+os.Getenv("DURATION") != "" {
			t.Fatal("a seeded run chooses its own faults; remove FAULT")
		}
		t.Skip("not applicable: FAULT selects rows of TestChaos")
	}
	text := cmp.Or(os.Getenv("SEED"), "1")
	seed, err := strconv.ParseUint(text, 10, 64)
	if text == "random" {
		seed = uint64(rand.Uint32())
	} else if err != nil {
		t.Fatalf("invalid SEED %q; use a number or random", text)
	}
	text = cmp.Or(os.Getenv("DURATION"), roundTime.String())
	duration, err := time.ParseDuration(text)
	if err != nil || duration <= 0 {
		t.Fatalf("invalid DURATION %q; use a time such as 10m", text)
	}
	return seed, duration
}

// A seededRun follows a schedule of faults.
type seededRun struct {
	*run
	worker  worker
	locks   []string // those that the store supports
	slots   [seededClients]*client
	faults  []entry
	began   time.Duration
	settled time.Duration // the end of the last fault
}

func newSeededRun(t *testing.T, d *deployment) *seededRun {
	r := &seededRun{run: newRun(t, d)}
	r.locks = append([]string{busyLock, hotLock, firstLock, secondLock, leaderLock}, r.longLocks()...)
	if !d.mutexOnly {
		r.locks = append(r.locks, fairLock, sharedLock, poolLock, onceLock, latches)
	}
	if admin.Of(d.Client(t, noPing)).CanDetach() {
		r.locks = append(r.locks, handedLock)
	}
	r.worker = worker{Locks: r.locks, Paced: true}
	return r
}

func (r *seededRun) execute(seed uint64, d time.Duration) {
	for i := range r.slots {
		r.slots[i] = r.startClient(r.worker)
	}
	r.await("every client has held a lock", func() bool {
		return len(r.resource.histories(fenced, []string{busyLock})[0].uses()) == len(r.slots)
	})
	r.began = now()
	for _, round := range schedule(seed, d, len(r.Servers) > 0) {
		r.play(round)
	}
	r.settled = now()
	// A client that never gets its turn is reported by judge.
	for !r.recovered() && now() <= r.settled+recoveryLimit {
		time.Sleep(time.Second)
	}
	r.wantRunning()
	r.stop()
}

// play runs one round. On a slow machine it falls behind rather than shorten any interval.
func (r *seededRun) play(round round) {
	type step struct {
		at time.Duration
		do func()
	}
	var steps []step
	if round.keeper >= 0 {
		steps = append(steps, step{roundTime - calmTime, r.keepLongLocks(r.slots[round.keeper])})
	}
	for _, e := range round.events {
		var end func()
		steps = append(steps, step{e.from, func() { end = r.inject(e) }}, step{e.to, func() { end() }})
	}
	slices.SortStableFunc(steps, func(a, b step) int { return cmp.Compare(a.at, b.at) })
	var last time.Duration
	for _, s := range steps {
		time.Sleep(s.at - last)
		r.wantRunning()
		s.do()
		last = s.at
	}
	for _, c := range r.clients {
		c.clearTraffic()
	}
}

// inject begins a fault.
func (r *seededRun) inject(e event) (end func()) {
	c := r.slots[e.slot]
	r.faults = append(r.faults, entry{now(), fmt.Sprintf("fault of client %d: %v", c.id, e)})
	switch e.kind {
	case killEvent:
		r.killClient(c)
		c.clearTraffic()
		r.slots[e.slot] = r.startClient(r.worker)
		return func() {}
	case pauseEvent:
		return r.pause(c)
	}
	endOutage := r.beginOutage(c, e.kind != cutEvent)
	c.setLinkFaults(append(c.linkFaults, e))
	return func() {
		i := slices.Index(c.linkFaults, e)
		c.setLinkFaults(slices.Delete(c.linkFaults, i, i+1))
		endOutage()
	}
}

// setLinkFaults gives all of a client's links the combined effect of the faults.
func (c *client) setLinkFaults(faults []event) {
	c.linkFaults = faults
	active := map[eventKind]bool{}
	var latency time.Duration
	for _, e := range faults {
		if active[e.kind] = true; e.kind == delayEvent {
			latency = max(latency, e.latency)
		}
	}
	for _, link := range c.links {
		switch {
		case active[cutEvent]:
			link.DropRequests()
			link.DropReplies()
		case active[dropEvent]:
			link.Resume()
			link.DropReplies()
		case active[holdEvent]:
			link.HoldRequests()
			link.HoldReplies()
		default:
			link.Heal()
		}
		link.Delay(latency)
	}
}

// clearTraffic frees the memory in which the links record requests.
func (c *client) clearTraffic() {
	for _, link := range c.links {
		link.ClearHistory()
	}
}

// users returns who must get turns with a lock, given the clients to consider.
func users(lock string, clients []int) []int {
	switch lock {
	case onceLock, latches:
		return []int{anyClient}
	case handedLock:
		return append([]int{anyClient}, clients...)
	}
	return clients
}

// recovered reports whether every client has used every lock since the last fault.
func (r *seededRun) recovered() bool {
	var running []int
	for _, c := range r.clients {
		running = append(running, c.id)
	}
	for _, h := range r.resource.histories(fenced, r.locks) {
		uses := h.uses()
		for _, client := range users(h.lock, running) {
			if len(uses[client]) == 0 || slices.Max(uses[client]) < r.settled {
				return false
			}
		}
	}
	return true
}

// judge checks the histories of the locks, each with the given one of its counters. It also
// returns the longest time for which one of them was free but unused.
func (r *seededRun) judge(counter string, locks ...string) (v verdict, idle time.Duration) {
	histories := r.resource.histories(counter, locks)
	v = check(histories...)
	idle, v.stalls = r.stalls(histories)
	for _, h := range histories {
		since := r.began
		if ttlOf(h.lock) == longTTL { // a dead holder keeps such a lock for most of a round
			since = r.settled
		}
		v.starved = append(v.starved, r.timeline.starved(h, users(h.lock, slices.Sorted(maps.Keys(r.timeline.started))), since, recoveryLimit)...)
	}
	return v, idle
}

func (r *seededRun) cells(v verdict, idle time.Duration) string {
	var grants, observations, runs, latchCalls, claims int
	for _, h := range r.resource.histories(fenced, r.locks) {
		grants += len(h.grants)
		observations += len(h.observations)
		latchCalls += len(h.latchCalls)
		claims += len(h.releases) + len(h.grants) - len(withoutAdopted(h.grants))
		if h.lock == onceLock {
			runs = len(h.grants)
		}
	}
	pair := func(lock string, n int, wrong ...[]string) string {
		applies := slices.Contains(r.locks, lock)
		return countCell(n, applies) + ", " + countCell(len(slices.Concat(wrong...)), applies)
	}
	unfenced := check(r.resource.histories(control, r.locks)...)
	return fmt.Sprintf("%d | %d | %s | %s | %s | %s | %d | %d | %d, %d | %d | %d, %d, %d | %.1f s",
		len(r.faults), grants, pair(leaderLock, observations, v.regressions, v.wrongValues), pair(onceLock, runs, v.earlyRuns),
		pair(latches, latchCalls, v.wrongCounts, v.earlyOpenings), pair(handedLock, claims, v.doubleClaims, v.changedTokens),
		len(v.overlaps), len(v.inversions), len(v.staleWrites), len(v.staleReads), v.lostUpdates,
		len(unfenced.staleWrites), len(unfenced.staleReads), unfenced.lostUpdates, idle.Seconds())
}
