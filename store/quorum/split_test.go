package quorum_test

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// tryTogether calls TryLock on all clients at once and returns the number of winners.
// It unlocks after all calls have returned.
func tryTogether(t *testing.T, clients []*holdfast.Client, name string) (winners int) {
	t.Helper()
	leases := make(chan *holdfast.Lease, len(clients))
	var all sync.WaitGroup
	for _, c := range clients {
		all.Go(func() {
			if l, err := c.Mutex(name, nil).TryLock(t.Context()); err == nil {
				leases <- l
			} else if !errors.Is(err, holdfast.ErrHeld) {
				t.Errorf("TryLock = %v, want nil or ErrHeld", err)
			}
		})
	}
	all.Wait()
	close(leases)
	for l := range leases {
		winners++
		if err := l.Unlock(); err != nil {
			t.Errorf("Unlock: %v", err)
		}
	}
	return winners
}

// jitter delays each request and reply on a link by up to limit.
func jitter(link *drivertest.Faulty, seed int, limit time.Duration) {
	var mu sync.Mutex
	random := rand.New(rand.NewPCG(uint64(seed), 1))
	link.Plan(func(drivertest.Call) drivertest.Fault {
		mu.Lock()
		defer mu.Unlock()
		return drivertest.Fault{Before: time.Duration(random.Int64N(int64(limit))), After: time.Duration(random.Int64N(int64(limit)))}
	})
}

// plant gives another owner the lock "n" on server i, and returns a function that
// releases it.
func (q *memQuorum) plant(i int) (release func()) {
	q.Helper()
	s := q.servers[i].Store()
	g, err := s.Try(q.Context(), driver.Request{Name: "n", Kind: driver.Mutex, Owner: "other", TTL: time.Minute})
	if err != nil {
		q.Fatal(err)
	}
	return func() { _, _ = s.Release(q.Context(), g.Hold) }
}

// Of the clients that try a free lock at once, exactly one gets it, and none waits for
// a silent node's timeout.
func TestSplitVoteHasWinner(t *testing.T) {
	states := maps.Clone(outages)
	states["up"] = func(*drivertest.Faulty) {}
	for state, takeDown := range states {
		for _, size := range []struct{ nodes, down, clients int }{{3, 1, 2}, {3, 1, 10}, {5, 1, 2}, {5, 2, 2}, {5, 2, 10}} {
			t.Run(fmt.Sprintf("%s %+v", state, size), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					q := newMemQuorum(t, size.nodes)
					var clients []*holdfast.Client
					for i := range size.clients {
						c, links := q.client(nil)
						for j, link := range links {
							jitter(link, i*size.nodes+j, 3*time.Millisecond)
							if j < size.down {
								takeDown(link)
							}
						}
						clients = append(clients, c)
					}
					for round := range testutil.Rounds(t, 60, 1000) / size.clients {
						start := time.Now()
						if n := tryTogether(t, clients, strconv.Itoa(round)); n != 1 || time.Since(start) > 2*time.Second {
							t.Fatalf("round %d had %d winners after %v, want one within 2s", round, n, time.Since(start))
						}
					}
				})
			})
		}
	}
}

// One of two clients wins a split vote, however slowly they release their votes.
func TestSplitVoteWithSlowReleases(t *testing.T) {
	const ms = time.Millisecond
	for name, tc := range map[string]struct {
		releases [2]time.Duration
		third    [2]drivertest.Fault // for all requests to the third node
	}{
		"both are slow": {[2]time.Duration{500 * ms, 500 * ms}, [2]drivertest.Fault{{LoseRequest: true}, {LoseRequest: true}}},
		"one is slow":   {[2]time.Duration{0, 900 * ms}, [2]drivertest.Fault{{LoseRequest: true}, {LoseRequest: true}}},
		// The second client sees a majority for the first, which does not know of it.
		"unnoticed majority": {[2]time.Duration{0, 900 * ms}, [2]drivertest.Fault{{LoseReply: true}, {Before: ms}}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				q := newMemQuorum(t, 3)
				var clients []*holdfast.Client
				for i := range 2 {
					c, links := q.client(nil)
					if err := c.Ping(t.Context()); err != nil {
						t.Fatal(err)
					}
					links[1-i].Next(drivertest.Propose, drivertest.Fault{Before: ms})
					links[i].Next(drivertest.Release, drivertest.Fault{Before: tc.releases[i]})
					links[2].Plan(func(drivertest.Call) drivertest.Fault { return tc.third[i] })
					clients = append(clients, c)
				}
				if n := tryTogether(t, clients, "n"); n != 1 {
					t.Errorf("got %d winners, want 1", n)
				}
			})
		})
	}
}

// A lock whose majority includes a node that is down is reported as held, promptly and
// without further proposals.
func TestHeldOnBareMajority(t *testing.T) {
	for state, takeDown := range outages {
		for _, n := range []int{3, 5} {
			t.Run(fmt.Sprint(state, n), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					q := newMemQuorum(t, n)
					c, links := q.client(nil)
					for i := range n/2 + 1 {
						q.plant(i)
					}
					takeDown(links[0])
					start := time.Now()
					_, err := c.Mutex("n", nil).TryLock(t.Context())
					held, ok := errors.AsType[*holdfast.HeldError](err)
					if !ok || time.Since(start) > 400*time.Millisecond {
						t.Fatalf("TryLock = %v after %v, want ErrHeld within 400ms", err, time.Since(start))
					}
					if d := held.Until.Sub(start); (d - time.Minute).Abs() > 20*time.Millisecond {
						t.Errorf("the hold is said to last %v, want 1m", d)
					}
					if got := len(links[n-1].Calls(drivertest.Propose)); got != 1 {
						t.Errorf("got %d proposals, want 1", got)
					}
				})
			})
		}
	}
}

// A vote that a crashed client left behind does not block a majority that needs a slow node.
func TestStrayVoteAndSlowNode(t *testing.T) {
	for _, near := range []time.Duration{0, 20 * time.Millisecond} {
		for extra := 5 * time.Millisecond; extra < 250*time.Millisecond; extra *= 2 {
			synctest.Test(t, func(t *testing.T) {
				q := newMemQuorum(t, 3)
				c, links := q.client(nil)
				q.plant(0)
				for i, latency := range []time.Duration{near, near, near + extra} {
					links[i].Plan(func(drivertest.Call) drivertest.Fault {
						return drivertest.Fault{Before: latency / 2, After: latency / 2}
					})
				}
				q.unlock(q.lock(c, "n", nil))
			})
		}
	}
}

// While one of the holder's nodes is slow, a contender has as many votes as the holder.
func TestRefusalAfterTieDescribesHolder(t *testing.T) {
	const ms = time.Millisecond
	for name, tc := range map[string]struct{ stays, delay time.Duration }{
		"leaves":                      {30 * ms, 40 * ms},
		"stays":                       {time.Second, 40 * ms},
		"leaves beside a silent node": {30 * ms, time.Second},
	} {
		for stray := range 3 {
			t.Run(fmt.Sprintf("contender on node %d %s", stray+1, name), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					q := newMemQuorum(t, 3)
					holder, _ := q.client(nil)
					c, links := q.client(nil)
					defer time.AfterFunc(tc.stays, q.plant(stray)).Stop()
					start := time.Now()
					lease := q.lock(holder, "n", &holdfast.MutexOptions{TTL: 10 * time.Second})
					defer q.unlock(lease)
					slow := (stray + 1) % 3
					links[slow].Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{After: tc.delay} })
					_, err := c.Mutex("n", nil).TryLock(t.Context())
					held, ok := errors.AsType[*holdfast.HeldError](err)
					if !ok {
						t.Fatalf("TryLock = %v, want ErrHeld", err)
					}
					if hs, err := q.servers[slow].Store().Inspect(t.Context(), "n"); len(hs) != 1 || held.Owner != hs[0].Owner[:8] {
						t.Errorf("the holder is said to be %q, but its node has %+v, %v", held.Owner, hs, err)
					}
					if d := held.Until.Sub(start); (d - 10*time.Second).Abs() > 20*time.Millisecond {
						t.Errorf("the hold is said to last %v, want 10s", d)
					}
				})
			})
		}
	}
}

// A contender that releases its vote and never retries leaves the lock to this client,
// even if a reply is lost meanwhile.
func TestSplitVoteContenderLeaves(t *testing.T) {
	for _, fault := range []drivertest.Fault{{}, {LoseReply: true}, {LoseRequest: true, Err: driver.ErrUnknown}} {
		synctest.Test(t, func(t *testing.T) {
			q := newMemQuorum(t, 3)
			c, links := q.client(nil)
			links[0].Partition(driver.ErrUnavailable)
			links[1].Next(drivertest.Inspect, fault, fault)
			time.AfterFunc(30*time.Millisecond, q.plant(1))
			q.unlock(q.lock(c, "n", nil))
		})
	}
}

// If the majority fails after a split vote, the error does not say that the lock is held.
func TestOutageAfterSplitVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		c, links := q.client(nil)
		links[0].Partition(driver.ErrUnavailable)
		links[2].Next(drivertest.Propose, drivertest.Fault{}, drivertest.Fault{LoseRequest: true})
		time.AfterFunc(30*time.Millisecond, q.plant(1))
		if _, err := c.Mutex("n", nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrNoQuorum) {
			t.Errorf("TryLock = %v, want ErrNoQuorum", err)
		}
	})
}
