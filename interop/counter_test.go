package interop

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
)

// countResult is the value of a reply to count.
type countResult struct {
	Done    int        `json:"done"`
	MaxWait int64      `json:"maxwait"`
	Holds   [][2]int64 `json:"holds"`
}

// counterMu serializes the counter tests, so that CPU contention does not decide which
// side acquires the lock.
var counterMu sync.Mutex

// stopValue is the value of the counter at which the drivers stop. They never count
// that far: the test sets it, so that no side can finish before the other has begun.
const stopValue = 1_000_000_000

// TestCounter has threads of a peer and of two Holdfast processes increment a counter
// under the lock. No update is lost, no holds overlap and neither side starves. The
// TTL outlasts the test, so expiry cannot hide a missed release.
func TestCounter(t *testing.T) {
	withPeers(t, sample.Pick(t.Name(), 3, peers), func(p pair) {
		total := 2000
		if p.peer.Fair {
			total = 10_000
		}
		counterMu.Lock()
		defer counterMu.Unlock()
		n, results := p.compete(testutil.Rounds(p, total, total))
		theirs, ours := results[0].Done, results[1].Done+results[2].Done
		p.Logf("%d increments: %s %d, Holdfast %d", n, p.peer.Name, theirs, ours)
		if theirs+ours != n {
			p.Errorf("the counter is %d after %d + %d increments", n, theirs, ours)
		}
		if least := min(theirs, ours); least == 0 || p.peer.Fair && 5*least < n {
			p.Errorf("one side got too few of the grants: %d and %d", theirs, ours)
		}
		p.checkDisjoint(slices.Concat(results[0].Holds, results[1].Holds, results[2].Holds))
		p.record("counter", "exact")
	})
}

// TestPeerGetsTurns has one thread of a peer wait for a lock that three Holdfast processes
// hand to each other, so that their queue is never empty.
func TestPeerGetsTurns(t *testing.T) {
	withPeers(t, sample.Pick(t.Name(), 3, peers), func(p pair) {
		counterMu.Lock()
		defer counterMu.Unlock()
		ours := map[*Driver]<-chan Reply{}
		for range 3 {
			d := p.startHoldfast()
			ours[d] = p.startCount(d, 4)
		}
		var waits []time.Duration
		for range 3 {
			n := p.counter()
			testutil.Eventually(p, "Holdfast counts", func() bool { return p.counter() > n+200 })
			start := time.Now()
			waits = append(waits, p.awaitAcquired(p.d, p.startWaiter(p.d)).Sub(start).Round(time.Millisecond))
			p.unlock(p.d, "waiter")
		}
		p.Logf("%s waited %v", p.peer.Name, waits)
		n := p.stopCount(p.startHoldfast())
		for d, reply := range ours {
			n -= awaitCount(d, reply).Done
		}
		if n != 0 {
			p.Errorf("the counter is off by %d", n)
		}
	})
}

func (p pair) counterKey() string { return "counter:" + p.name }

func (p pair) counter() int {
	n, _ := strconv.Atoi(fmt.Sprint(p.redis.Do("GET", p.counterKey()))) // 0 if there is no key
	return n
}

func (p pair) startCount(d *Driver, threads int) <-chan Reply {
	return d.Send(Request{Op: "count", Thread: "count", Name: p.name, Key: p.counterKey(), TTL: endless, Total: stopValue, Threads: threads})
}

// stopCount ends all counting while d holds the lock, and returns the final value.
func (p pair) stopCount(d *Driver) int {
	p.Helper()
	p.awaitAcquired(d, p.startWaiter(d))
	n := p.counter()
	p.redis.Do("SET", p.counterKey(), stopValue)
	p.unlock(d, "waiter")
	return n
}

// compete runs the peer and two Holdfast processes for at least total increments after
// both sides have acquired the lock. It returns the final counter value and the three
// results, the peer's first.
func (p pair) compete(total int) (n int, results []countResult) {
	p.Helper()
	// Use a dedicated peer process; the shared one would keep counting after a failure.
	peer, a, b := p.peer.Start(p, p.redis.Addr()), p.startHoldfast(), p.startHoldfast()
	replies := []<-chan Reply{p.startCount(peer, 20)}
	testutil.Eventually(p, "the peer counts", func() bool { return p.counter() > 0 })
	replies = append(replies, p.startCount(a, 10), p.startCount(b, 10))
	testutil.Eventually(p, "Holdfast has had the lock", func() bool {
		return len(p.redis.Do("KEYS", "*"+p.name+"*:hf:token").([]any)) > 0
	})
	for goal := p.counter() + total; n < goal; n = p.counter() {
		testutil.Eventually(p, "the counter grows", func() bool { return p.counter() > n+100 })
	}

	n = p.stopCount(a)
	for i, d := range []*Driver{peer, a, b} {
		results = append(results, awaitCount(d, replies[i]))
	}
	return n, results
}

// checkDisjoint fails the test if two holds overlap.
func (p pair) checkDisjoint(holds [][2]int64) {
	p.Helper()
	slices.SortFunc(holds, func(a, b [2]int64) int { return cmp.Or(cmp.Compare(a[0], b[0]), cmp.Compare(a[1], b[1])) })
	for i, next := range holds[1:] {
		if next[0] < holds[i][1] {
			p.Errorf("holds %v and %v overlap", holds[i], next)
		}
	}
}

// awaitCount waits for the reply to count.
func awaitCount(d *Driver, c <-chan Reply) countResult {
	d.tb.Helper()
	r := d.Await(c)
	var n countResult
	if err := r.Err(); err != nil {
		d.tb.Fatalf("%s: count: %v", d.Peer.Name, err)
	}
	if err := json.Unmarshal(r.Value, &n); err != nil {
		d.tb.Fatal(err)
	}
	return n
}

// Redisson's waiters race for each release, while only Holdfast's first ticket does.
func TestRedissonAndHoldfastShareTheTurns(t *testing.T) {
	eachRedisson(t, func(p pair) {
		counterMu.Lock()
		defer counterMu.Unlock()
		const total = 600
		var groups [2][]*Driver
		for range 3 {
			groups[0], groups[1] = append(groups[0], p.startHoldfast()), append(groups[1], p.peer.Start(p, p.redis.Addr()))
		}
		var turns [2]atomic.Int64
		var wg sync.WaitGroup
		for i, group := range groups {
			for _, d := range group {
				wg.Go(func() {
					for ; turns[0].Load()+turns[1].Load() < total; turns[i].Add(1) {
						p.awaitAcquired(d, p.startWaiter(d))
						time.Sleep(20 * time.Millisecond)
						p.unlock(d, "waiter")
					}
				})
			}
		}
		wg.Wait()
		ours, theirs := turns[0].Load(), turns[1].Load()
		if p.Logf("Holdfast had %d turns, and Redisson %d", ours, theirs); min(ours, theirs) < total/3 {
			p.Error("want at least a third for each")
		}
	})
}
