package quorum_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"weak"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/quorum"
)

// outages are the ways in which a node can be unavailable.
var outages = map[string]func(link *drivertest.Faulty){
	"dead":        func(link *drivertest.Faulty) { link.Partition(driver.ErrUnavailable) },
	"stopped":     func(link *drivertest.Faulty) { link.Freeze() },
	"partitioned": func(link *drivertest.Faulty) { link.Partition(nil) },
}

// With a minority down, locks are acquired, renewed and released without delay. An
// unresponsive node gets one request at a time.
func TestMinorityDown(t *testing.T) {
	for name, takeDown := range outages {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				q := newMemQuorum(t, 5)
				a, links := q.client(nil)
				b, _ := q.client(nil)
				q.unlock(q.lock(a, "first", nil))
				synctest.Wait() // for the release to reach all nodes
				takeDown(links[1])
				takeDown(links[4])
				q.unlock(q.lock(a, "first", nil))
				time.Sleep(5 * time.Second) // let the requests time out
				links[1].Forget()
				before := len(links[0].Calls(drivertest.Propose))
				start := time.Now()
				for range 100 {
					l := q.lock(a, "n", nil)
					q.wantHeld(b, "n")
					if err := l.Extend(t.Context(), time.Minute); err != nil {
						t.Fatalf("Extend: %v", err)
					}
					q.unlock(l)
				}
				if d := time.Since(start); d > 0 {
					t.Errorf("100 locks with two nodes down took %v, want no delay", d)
				}
				if n := len(links[0].Calls(drivertest.Propose)) - before; n != 100 {
					t.Errorf("healthy node got %d proposals, want 100", n)
				}
				if n := len(links[1].Calls(drivertest.Propose)); name != "dead" && n > 1 {
					t.Errorf("unresponsive node got %d proposals, want at most 1", n)
				}
				l := q.lock(a, "long", nil)
				time.Sleep(10 * time.Minute)
				if err := l.Check(); err != nil {
					t.Errorf("Check after 10 minutes: %v", err)
				}
				q.unlock(l)
			})
		})
	}
}

// With a majority down, no lock is granted and a lease ends at its deadline. The
// client recovers when the nodes return.
func TestMajorityDown(t *testing.T) {
	for name, takeDown := range outages {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				q := newMemQuorum(t, 5)
				a, links := q.client(nil)
				l := q.lock(a, "n", nil)
				for _, link := range links[:3] {
					takeDown(link)
				}
				start := time.Now()
				_, err := a.Mutex("other", nil).TryLock(t.Context())
				if !errors.Is(err, holdfast.ErrNoQuorum) || !errors.Is(err, holdfast.ErrUnavailable) || !strings.Contains(err.Error(), "3 of 5 nodes must agree") {
					t.Errorf("TryLock: %v", err)
				}
				if d := time.Since(start); d > 3*time.Second {
					t.Errorf("TryLock took %v to fail, want within 3s", d)
				}
				<-l.Context().Done()
				if d := time.Since(start); d > 30*time.Second || !errors.Is(l.Check(), holdfast.ErrLost) {
					t.Errorf("lease ended after %v with %v, want ErrLost within 30s", d, l.Check())
				}
				_ = l.Unlock()
				for _, link := range links[:3] {
					link.Heal()
					link.Thaw()
				}
				time.Sleep(10 * time.Second) // let pending releases finish and the nodes count as responsive
				q.unlock(q.lock(a, "n", nil))
				time.Sleep(time.Minute)
				q.wantEmpty()
			})
		})
	}
}

// An hour after an outage, concurrent calls all succeed. None is rejected because the
// nodes are still marked unresponsive.
func TestMajorityRecovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		a, links := q.client(nil)
		q.unlock(q.lock(a, "first", nil))
		for _, link := range links {
			link.Freeze()
		}
		if _, err := a.Mutex("other", nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrNoQuorum) {
			t.Errorf("TryLock during the outage: %v", err)
		}
		for _, link := range links {
			link.Thaw()
		}
		time.Sleep(time.Hour)
		q.lockConcurrently(a, links)
	})
}

// lockConcurrently acquires ten different locks at once, over links with latency.
func (q *memQuorum) lockConcurrently(c *holdfast.Client, links []*drivertest.Faulty) {
	q.Helper()
	for _, link := range links {
		link.Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{Before: time.Millisecond} })
	}
	var all sync.WaitGroup
	for i := range 10 {
		all.Go(func() {
			l, err := c.Mutex(strconv.Itoa(i), nil).TryLock(q.Context())
			if err != nil {
				q.Errorf("TryLock: %v", err)
				return
			}
			q.unlock(l)
		})
	}
	all.Wait()
}

// A node that timed out an hour ago serves concurrent calls when another node fails.
func TestUnresponsiveMarkExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		a, links := q.client(nil)
		q.unlock(q.lock(a, "first", nil))
		synctest.Wait() // for the release to reach all nodes
		links[0].Freeze()
		q.unlock(q.lock(a, "first", nil))
		time.Sleep(5 * time.Second) // let the requests time out
		links[0].Thaw()
		time.Sleep(time.Hour)
		links[1].Partition(driver.ErrUnavailable)
		q.lockConcurrently(a, links)
	})
}

// After a lost renewal, a proposal for another lock hangs for longer than the lease
// has left. The next renewal must not wait for it.
func TestRenewalNotBlockedByHungRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		a, links := q.client(nil)
		l := q.lock(a, "n", &holdfast.MutexOptions{TTL: 3 * time.Second})
		synctest.Wait() // for the third vote
		for _, link := range links {
			link.Next(drivertest.Renew, drivertest.Fault{LoseRequest: true, Err: driver.ErrUnknown})
			link.Next(drivertest.Propose, drivertest.Fault{LoseRequest: true})
		}
		time.Sleep(time.Second)
		synctest.Wait() // until the renewals are lost
		if _, err := a.Mutex("other", nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrNoQuorum) {
			t.Errorf("TryLock with lost requests = %v, want ErrNoQuorum", err)
		}
		if err := l.Check(); err != nil {
			t.Errorf("Check after one lost renewal: %v", err)
		}
		q.unlock(l)
	})
}

// A client that has never reached a majority names the unreachable nodes within its
// timeout. It does not mistake them for a new deployment.
func TestFirstContactWithoutMajority(t *testing.T) {
	for name, takeDown := range outages {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				q := newMemQuorum(t, 3)
				for range 10 {
					c, links := q.client(nil)
					takeDown(links[0])
					takeDown(links[1])
					start := time.Now()
					_, err := c.Mutex("n", nil).TryLock(t.Context())
					if !errors.Is(err, holdfast.ErrNoQuorum) || !strings.Contains(err.Error(), "node 1, node 2: ") || strings.Contains(err.Error(), "new deployment") {
						t.Errorf("TryLock: %v", err)
					}
					if d := time.Since(start); d >= 3*time.Second {
						t.Errorf("TryLock took %v to fail, want within 3s", d)
					}
				}
			})
		})
	}
}

// When five clients propose at once, one soon wins, and the others leave no votes behind.
func TestSplitVotes(t *testing.T) {
	for _, n := range []int{3, 5} {
		synctest.Test(t, func(t *testing.T) {
			q := newMemQuorum(t, n)
			var mu sync.Mutex
			random := rand.New(rand.NewPCG(1, 1))
			latency := func() time.Duration {
				mu.Lock()
				defer mu.Unlock()
				return time.Duration(random.Int64N(int64(3 * time.Millisecond)))
			}
			var clients []*holdfast.Client
			for range 5 {
				c, links := q.client(nil)
				for _, link := range links {
					link.Plan(func(drivertest.Call) drivertest.Fault {
						return drivertest.Fault{Before: latency(), After: latency()}
					})
				}
				clients = append(clients, c)
			}
			var longest time.Duration
			for range testutil.Rounds(t, 40, 200) {
				start := time.Now()
				var first sync.Once
				var all sync.WaitGroup
				for _, c := range clients {
					all.Go(func() {
						l, err := c.Mutex("n", nil).Lock(t.Context())
						if err != nil {
							t.Errorf("Lock: %v", err)
							return
						}
						first.Do(func() { longest = max(longest, time.Since(start)) })
						q.unlock(l)
					})
				}
				all.Wait()
			}
			if longest > time.Second {
				t.Errorf("%d nodes: first grant took up to %v, want at most 1s", n, longest)
			}
			t.Logf("%d nodes: %v at most", n, longest)
			time.Sleep(time.Second)
			q.wantEmpty()
		})
	}
}

// If each node has a different owner, TryLock returns ErrHeld, even when a retry runs
// out of time.
func TestPermanentSplitVote(t *testing.T) {
	for range 20 {
		synctest.Test(t, func(t *testing.T) {
			q := newMemQuorum(t, 3)
			c, links := q.client(nil)
			q.unlock(q.lock(c, "first", nil))
			for i, link := range links {
				p := driver.Proposal{Token: 1, Name: "n", Kind: driver.Mutex, Owner: "client:" + strconv.Itoa(i), TTL: time.Minute}
				if _, err := q.node(i).Propose(t.Context(), p); err != nil {
					t.Fatal(err)
				}
				link.Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{Before: 200 * time.Millisecond} })
			}
			if _, err := c.Mutex("n", &holdfast.MutexOptions{TTL: time.Second}).TryLock(t.Context()); !errors.Is(err, holdfast.ErrHeld) {
				t.Errorf("TryLock: %v", err)
			}
		})
	}
}

// An extension right after the grant also goes to nodes whose votes arrive late, so it
// does not depend on a slow node of the first majority.
func TestExtendRightAfterGrant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		a, links := q.client(nil)
		q.unlock(q.lock(a, "first", nil))
		synctest.Wait() // for the release to reach all nodes
		links[0].Next(drivertest.Renew, drivertest.Fault{Before: time.Second})
		links[2].Next(drivertest.Propose, drivertest.Fault{After: time.Millisecond})
		l := q.lock(a, "n", nil)
		start := time.Now()
		if err := l.Extend(t.Context(), time.Minute); err != nil {
			t.Fatalf("Extend: %v", err)
		}
		if d := time.Since(start); d > time.Millisecond {
			t.Errorf("Extend took %v, although a majority replied within 1ms", d)
		}
		if d := l.Deadline().Sub(start); d < 50*time.Second {
			t.Errorf("Extend by a minute moved the deadline to %v from now", d)
		}
		q.unlock(l)
	})
}

// A request whose reply is lost does not count as confirmed and leaves no hold behind.
func TestLostReplies(t *testing.T) {
	lose := drivertest.Fault{LoseReply: true}
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		a, links := q.client(nil)
		b, _ := q.client(nil)
		q.unlock(q.lock(a, "first", nil))

		for _, link := range links[:2] {
			link.Next(drivertest.Propose, lose)
		}
		if _, err := a.Mutex("n", nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrNoQuorum) {
			t.Errorf("TryLock with two replies lost: %v", err)
		}
		time.Sleep(5 * time.Second)
		q.wantEmpty()

		l := q.lock(a, "n", &holdfast.MutexOptions{NoRenew: true})
		synctest.Wait() // for the third vote
		until := l.Deadline()
		for _, link := range links[:2] {
			link.Next(drivertest.Renew, lose)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		if err := l.Extend(ctx, time.Minute); err == nil || !l.Deadline().Equal(until) {
			t.Errorf("Extend with two replies lost: %v, and the deadline moved by %v", err, l.Deadline().Sub(until))
		}

		for _, link := range links[:2] {
			link.Next(drivertest.Release, lose)
		}
		if err := l.Unlock(); err == nil {
			t.Error("Unlock with two replies lost succeeded, want an error")
		}
		q.unlock(q.lock(b, "n", nil))
	})
}

// A proposal that arrives after the release is released too, even if the reply to the
// first release comes after the proposal's NotAfter.
func TestLateProposal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		a, links := q.client(nil)
		q.unlock(q.lock(a, "first", nil))
		synctest.Wait() // for the release to reach all nodes
		start := time.Now()
		links[2].Next(drivertest.Propose, drivertest.Fault{
			LoseRequest: true, Err: driver.ErrUnknown, Again: []time.Duration{2650 * time.Millisecond}, // NotAfter is at 2.7s
		})
		l := q.lock(a, "n", nil)
		time.Sleep(time.Until(start.Add(2600 * time.Millisecond)))
		links[2].Next(drivertest.Release, drivertest.Fault{After: 200 * time.Millisecond})
		q.unlock(l)
		time.Sleep(time.Second)
		q.wantEmpty()
	})
}

// TestCancelReleasesVotes checks that a canceled Try releases the votes it has won
// and those that arrive later.
func TestCancelReleasesVotes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		stores := q.stores()
		for i := range 2 {
			slow := drivertest.NewFaulty(stores[i])
			slow.Next(drivertest.Propose, drivertest.Fault{Before: 2 * time.Second})
			stores[i] = slow
		}
		s, err := quorum.NewStore(stores, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close(t.Context())
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Second, cancel)
		_, err = s.Try(ctx, driver.Request{Name: "n", Kind: driver.Mutex, Owner: "client:1", TTL: time.Minute})
		if !errors.Is(err, context.Canceled) {
			t.Errorf("Try: %v, want %v", err, context.Canceled)
		}
		time.Sleep(2 * time.Second)
		q.wantEmpty()
	})
}

func TestInvalidNodeLists(t *testing.T) {
	for n, want := range map[int]string{
		0: "needs at least 3 nodes", 1: "list 3 or 5", 2: "needs at least 3 nodes",
		4: "use an odd number of nodes", 6: "6 nodes tolerate no more failures than 5",
	} {
		if _, err := quorum.New(newMemQuorum(t, n).stores(), nil); !errors.Is(err, holdfast.ErrInvalid) || !strings.Contains(err.Error(), want) {
			t.Errorf("%d nodes: %v; want %q", n, err, want)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		q.servers[2] = q.servers[0]
		c, _ := q.client(nil)
		_, err := c.Mutex("n", nil).Lock(t.Context())
		if !errors.Is(err, holdfast.ErrRefused) || !strings.Contains(err.Error(), "node 1 and node 3 are the same server") {
			t.Errorf("Lock with a server listed twice = %v, want ErrRefused naming both nodes", err)
		}
	})
}

// misconfigured is a node that is unfit to vote until fixed is set.
type misconfigured struct {
	*drivertest.Faulty
	fixed atomic.Bool
}

func (m *misconfigured) Standing(ctx context.Context) (driver.Standing, error) {
	x, err := m.Faulty.Standing(ctx)
	if err == nil && !m.fixed.Load() {
		x.Run, x.Unfit = "", "no run ID"
	}
	return x, err
}

// An unfit node is stopped, fixed and started. It then votes, even for a client that
// queried it while it was down.
func TestUnfitNodeFixedWhileDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		stores := q.stores()
		bad, other := &misconfigured{Faulty: drivertest.NewFaulty(stores[0])}, drivertest.NewFaulty(stores[1])
		stores[0], stores[1] = bad, other
		c, err := quorum.New(stores, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close(t.Context())
		q.unlock(q.lock(c, "n", nil))
		bad.Partition(driver.ErrUnavailable)
		time.Sleep(time.Minute)
		bad.fixed.Store(true)
		bad.Heal()
		time.Sleep(time.Minute)
		other.Partition(driver.ErrUnavailable)
		q.unlock(q.lock(c, "n", nil))
	})
}

func TestUnfitNodeKeepsNoAbandonedClientAlive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		stores := q.stores()
		stores[0] = &misconfigured{Faulty: drivertest.NewFaulty(stores[0])}
		s, err := quorum.NewStore(stores, nil)
		if err != nil {
			t.Fatal(err)
		}
		c, err := holdfast.New(s, nil)
		if err != nil {
			t.Fatal(err)
		}
		q.unlock(q.lock(c, "n", nil))
		ref := weak.Make(s)
		time.Sleep(time.Minute + time.Second)
		for range 3 { // A sync.Pool and the cleanups need several rounds.
			runtime.GC()
		}
		if s := ref.Value(); s != nil {
			t.Error("the store is still reachable")
			s.Close(t.Context())
		}
	})
}

// Nodes without a run ID are not mistaken for the same server or for a new deployment.
func TestNoRunIDs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		stores := q.stores()
		for i, s := range stores {
			q.servers[i].Forget()
			stores[i] = &misconfigured{Faulty: drivertest.NewFaulty(s)}
		}
		c, err := quorum.New(stores, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close(t.Context())
		if err := c.Ping(t.Context()); err == nil || !strings.Contains(err.Error(), "node 1, node 2, node 3: no run ID") ||
			strings.Contains(err.Error(), "holdfast init") {
			t.Errorf("Ping: %v", err)
		}
	})
}

// Unsupported requests are refused with the cause.
func TestKindsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		s, err := quorum.NewStore(q.stores(), nil)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close(t.Context())
		for want, req := range map[string]driver.Request{
			"has no semaphores":                      {Kind: driver.Permit},
			"has no read-write locks":                {Kind: driver.Read},
			"no read-write locks; use another store": {Kind: driver.Write},
			"does not support fair locks":            {Kind: driver.Mutex, Queue: true},
			"exceeds Options.MaxTTL":                 {Kind: driver.Mutex, TTL: time.Hour},
		} {
			req.Name, req.Owner = "n", "client:1"
			if _, err := s.Try(t.Context(), req); !errors.Is(err, driver.ErrRefused) || !strings.Contains(err.Error(), want) {
				t.Errorf("%+v: %v; want %q", req, err, want)
			}
		}
		q.wantEmpty()
	})
}

// If the holder's wall clock steps, it keeps the lock, other clients stay excluded,
// and tokens keep increasing.
func TestClientClockSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		other, _ := q.client(nil)
		s, err := quorum.NewStore(q.stores(), nil)
		if err != nil {
			t.Fatal(err)
		}
		c, err := holdfast.New(s, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close(t.Context())
		var last int64
		for _, step := range []time.Duration{time.Minute, -time.Minute, 0} {
			l := q.lock(c, "n", nil)
			synctest.Wait() // for the third vote
			quorum.SetClock(s, step)
			time.Sleep(5 * time.Minute)
			q.wantHeld(other, "n")
			if err := l.Check(); err != nil {
				t.Errorf("after a step to %v: %v", step, err)
			}
			q.unlock(l)
			next := q.lock(other, "n", nil)
			if l.Token() <= last || next.Token() <= l.Token() {
				t.Errorf("after a step to %v tokens were %d, %d, %d", step, last, l.Token(), next.Token())
			}
			last = next.Token()
			q.unlock(next)
		}
	})
}

// The findings become more severe as fewer nodes vote.
func TestDiagnose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		c, links := q.client(nil)
		worst := func() map[string]driver.Severity {
			found, err := c.Diagnose(t.Context())
			if err != nil {
				t.Fatalf("Diagnose: %v", err)
			}
			all := map[string]driver.Severity{}
			for _, f := range found {
				all[f.Check] = max(all[f.Check], f.Severity)
			}
			return all
		}
		if w := worst(); w["votes"] != driver.Fine || w["vote"] != driver.Fine || w["clocks"] != driver.Fine || w["probe"] != driver.Fine {
			t.Errorf("severities with all nodes voting: %v", w)
		}
		q.servers[0].Forget()
		if w := worst(); w["votes"] != driver.Warning || w["vote"] != driver.Warning || w["probe"] != driver.Fine {
			t.Errorf("severities with one node in quarantine: %v", w)
		}
		links[1].Partition(driver.ErrUnavailable)
		if w := worst(); w["votes"] != driver.Critical || w["probe"] != driver.Critical {
			t.Errorf("severities with one node in quarantine and one down: %v", w)
		}
	})
}

// Holder lists the nodes that have the hold, and Revoke revokes it on all of them.
func TestHolderListsNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		a, _ := q.client(nil)
		b, _ := q.client(nil)
		l := q.lock(a, "n", nil)
		synctest.Wait() // for the third vote
		h, err := b.Holder(t.Context(), "n")
		if err != nil || h.Votes != "node 1, node 2, node 3" || h.Token != l.Token() || h.Fingerprint != l.Fingerprint() {
			t.Errorf("Holder = %+v, %v; want the lease on all three nodes", h, err)
		}
		if err := b.Revoke(t.Context(), h, nil); err != nil {
			t.Errorf("Revoke: %v", err)
		}
		synctest.Wait()
		if err := l.Check(); !errors.Is(err, holdfast.ErrRevoked) {
			t.Errorf("Check = %v, want ErrRevoked", err)
		}
		_ = l.Unlock()
		q.unlock(q.lock(b, "n", nil))
	})
}
