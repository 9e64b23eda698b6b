package quorum_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/quorum"
)

// outages are the ways in which a node can be away.
var outages = map[string]func(f *drivertest.Faulty){
	"dead":    func(f *drivertest.Faulty) { f.Partition(driver.ErrUnavailable) },
	"stopped": func(f *drivertest.Faulty) { f.Freeze() },
	"cut off": func(f *drivertest.Faulty) { f.Partition(nil) },
}

// TestMinorityIsAway: locks are taken, renewed and freed without any delay, and
// of the nodes that are away one at a time is asked.
func TestMinorityIsAway(t *testing.T) {
	for name, takeAway := range outages {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, 5)
				a, links := r.client(nil)
				b, _ := r.client(nil)
				r.unlock(r.lock(a, "first", nil))
				synctest.Wait() // until all nodes know
				takeAway(links[1])
				takeAway(links[4])
				r.unlock(r.lock(a, "first", nil))
				time.Sleep(5 * time.Second) // now its silence is noticed
				links[1].Forget()
				before := len(links[0].Calls(drivertest.Propose))
				start := time.Now()
				for range 100 {
					l := r.lock(a, "n", nil)
					r.held(b, "n")
					if err := l.Extend(t.Context(), time.Minute); err != nil {
						t.Fatalf("Extend: %v", err)
					}
					r.unlock(l)
				}
				if d := time.Since(start); d > 0 {
					t.Errorf("100 locks with two nodes away took %v", d)
				}
				if n := len(links[0].Calls(drivertest.Propose)) - before; n != 100 {
					t.Errorf("a node that answers was asked %d times for 100 votes", n)
				}
				if n := len(links[1].Calls(drivertest.Propose)); name != "dead" && n > 1 {
					t.Errorf("a node that does not answer was asked %d times", n)
				}
				l := r.lock(a, "long", nil)
				time.Sleep(10 * time.Minute)
				if err := l.Check(); err != nil {
					t.Errorf("after 10 minutes: %v", err)
				}
				r.unlock(l)
			})
		})
	}
}

// TestMajorityIsAway: nobody is granted anything, the holder learns at its own
// deadline, and all goes on by itself when the nodes are back.
func TestMajorityIsAway(t *testing.T) {
	for name, takeAway := range outages {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, 5)
				a, links := r.client(nil)
				l := r.lock(a, "n", nil)
				for _, f := range links[:3] {
					takeAway(f)
				}
				start := time.Now()
				_, err := a.Mutex("other", nil).TryLock(t.Context())
				if !errors.Is(err, holdfast.ErrNoQuorum) || !errors.Is(err, holdfast.ErrUnavailable) || !strings.Contains(err.Error(), "3 of 5 nodes must agree") {
					t.Errorf("TryLock: %v", err)
				}
				if d := time.Since(start); d > 3*time.Second {
					t.Errorf("it took %v to say so", d)
				}
				<-l.Context().Done()
				if d := time.Since(start); d > 30*time.Second || !errors.Is(l.Check(), holdfast.ErrLost) {
					t.Errorf("after %v the holder was told %v", d, l.Check())
				}
				_ = l.Unlock()
				for _, f := range links[:3] {
					f.Heal()
					f.Thaw()
				}
				time.Sleep(10 * time.Second) // what is owed to the nodes is paid, and they are heard of again
				r.unlock(r.lock(a, "n", nil))
				time.Sleep(time.Minute)
				r.empty()
			})
		})
	}
}

// TestMajorityIsBack: an hour after an outage many ask at the same moment, and none is
// turned away since others have not heard yet that the nodes answer.
func TestMajorityIsBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 3)
		a, links := r.client(nil)
		r.unlock(r.lock(a, "first", nil))
		for _, f := range links {
			f.Freeze()
		}
		if _, err := a.Mutex("other", nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrNoQuorum) {
			t.Errorf("TryLock during the outage: %v", err)
		}
		for _, f := range links {
			f.Thaw()
		}
		time.Sleep(time.Hour)
		r.lockAtOnce(a, links)
	})
}

// lockAtOnce takes ten names at the same moment, over a network that needs some time.
func (r *rig) lockAtOnce(c *holdfast.Client, links []*drivertest.Faulty) {
	r.Helper()
	for _, f := range links {
		f.Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{Before: time.Millisecond} })
	}
	var all sync.WaitGroup
	for i := range 10 {
		all.Go(func() {
			l, err := c.Mutex(strconv.Itoa(i), nil).TryLock(r.Context())
			if err != nil {
				r.Errorf("TryLock: %v", err)
				return
			}
			r.unlock(l)
		})
	}
	all.Wait()
}

// TestSilenceIsForgotten: a node was silent once, an hour ago. When another one dies it has a
// vote for all who ask at the same moment.
func TestSilenceIsForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 3)
		a, links := r.client(nil)
		r.unlock(r.lock(a, "first", nil))
		synctest.Wait() // until all nodes know
		links[0].Freeze()
		r.unlock(r.lock(a, "first", nil))
		time.Sleep(5 * time.Second) // now its silence is noticed
		links[0].Thaw()
		time.Sleep(time.Hour)
		links[1].Partition(driver.ErrUnavailable)
		r.lockAtOnce(a, links)
	})
}

// TestRenewalBesideSilence: after renewals that were lost, a request for another name gets
// no answer for longer than the lease has left. The next renewals do not wait for it.
func TestRenewalBesideSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 3)
		a, links := r.client(nil)
		l := r.lock(a, "n", &holdfast.MutexOptions{TTL: 3 * time.Second})
		synctest.Wait() // for the third vote
		for _, f := range links {
			f.Next(drivertest.Renew, drivertest.Fault{LoseRequest: true, Err: driver.ErrUnknown})
			f.Next(drivertest.Propose, drivertest.Fault{LoseRequest: true})
		}
		time.Sleep(time.Second)
		synctest.Wait() // until the renewals are lost
		if _, err := a.Mutex("other", nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrNoQuorum) {
			t.Errorf("TryLock without an answer: %v", err)
		}
		if err := l.Check(); err != nil {
			t.Errorf("after one lost renewal: %v", err)
		}
		r.unlock(l)
	})
}

// TestFirstContactWithoutMajority: a client that has never had an answer of a majority says
// which nodes are silent, in time, and does not take them for new ones.
func TestFirstContactWithoutMajority(t *testing.T) {
	for name, takeAway := range outages {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, 3)
				for range 10 {
					c, links := r.client(nil)
					takeAway(links[0])
					takeAway(links[1])
					start := time.Now()
					_, err := c.Mutex("n", nil).TryLock(t.Context())
					if !errors.Is(err, holdfast.ErrNoQuorum) || !strings.Contains(err.Error(), "node 1, node 2: ") || strings.Contains(err.Error(), "voted before") {
						t.Errorf("TryLock: %v", err)
					}
					if d := time.Since(start); d >= 3*time.Second {
						t.Errorf("it took %v to say so", d)
					}
				}
			})
		})
	}
}

// TestSplitVotes: of five clients that ask at the same time, one is granted the
// name soon, and nothing is left of the others' attempts.
func TestSplitVotes(t *testing.T) {
	for _, n := range []int{3, 5} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t, n)
			var mu sync.Mutex
			random := rand.New(rand.NewPCG(1, 1))
			latency := func() time.Duration {
				mu.Lock()
				defer mu.Unlock()
				return time.Duration(random.Int64N(int64(3 * time.Millisecond)))
			}
			var clients []*holdfast.Client
			for range 5 {
				c, links := r.client(nil)
				for _, f := range links {
					f.Plan(func(drivertest.Call) drivertest.Fault {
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
						r.unlock(l)
					})
				}
				all.Wait()
			}
			if longest > time.Second {
				t.Errorf("with %d nodes it took up to %v until one of five had the lock", n, longest)
			}
			t.Logf("%d nodes: %v at most", n, longest)
			time.Sleep(time.Second)
			r.empty()
		})
	}
}

// TestSplitForGood: each node has the name for somebody else. Who asks is told so, also if
// there is no time left to hear it again.
func TestSplitForGood(t *testing.T) {
	for range 20 {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t, 3)
			c, links := r.client(nil)
			r.unlock(r.lock(c, "first", nil))
			for i, f := range links {
				p := driver.Proposal{Token: 1, Request: driver.Request{Name: "n", Kind: driver.Mutex, Owner: "client:" + strconv.Itoa(i), TTL: time.Minute}}
				if _, err := r.node(i).Propose(t.Context(), p); err != nil {
					t.Fatal(err)
				}
				f.Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{Before: 200 * time.Millisecond} })
			}
			if _, err := c.Mutex("n", &holdfast.MutexOptions{TTL: time.Second}).TryLock(t.Context()); !errors.Is(err, holdfast.ErrHeld) {
				t.Errorf("TryLock: %v", err)
			}
		})
	}
}

// TestExtendAtOnce: an extension right after the grant asks the nodes whose votes
// were not needed as they come in, and so waits for no slow one.
func TestExtendAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 3)
		a, links := r.client(nil)
		r.unlock(r.lock(a, "first", nil))
		synctest.Wait() // until all nodes know
		links[0].Next(drivertest.Renew, drivertest.Fault{Before: time.Second})
		links[2].Next(drivertest.Propose, drivertest.Fault{After: time.Millisecond})
		l := r.lock(a, "n", nil)
		start := time.Now()
		if err := l.Extend(t.Context(), time.Minute); err != nil {
			t.Fatalf("Extend: %v", err)
		}
		if d := time.Since(start); d > time.Millisecond {
			t.Errorf("Extend took %v, when two nodes had answered after 1ms", d)
		}
		if d := l.Deadline().Sub(start); d < 50*time.Second {
			t.Errorf("Extend by a minute moved the deadline to %v from now", d)
		}
		r.unlock(l)
	})
}

// TestLostReplies: what a node did and nobody heard of leaves no phantom, and
// proves nothing.
func TestLostReplies(t *testing.T) {
	lose := drivertest.Fault{LoseReply: true}
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 3)
		a, links := r.client(nil)
		b, _ := r.client(nil)
		r.unlock(r.lock(a, "first", nil))

		for _, f := range links[:2] {
			f.Next(drivertest.Propose, lose)
		}
		if _, err := a.Mutex("n", nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrNoQuorum) {
			t.Errorf("TryLock with two replies lost: %v", err)
		}
		time.Sleep(5 * time.Second)
		r.empty()

		l := r.lock(a, "n", &holdfast.MutexOptions{NoRenew: true})
		synctest.Wait() // for the third vote
		until := l.Deadline()
		for _, f := range links[:2] {
			f.Next(drivertest.Renew, lose)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		if err := l.Extend(ctx, time.Minute); err == nil || !l.Deadline().Equal(until) {
			t.Errorf("Extend with two replies lost: %v, and the deadline moved by %v", err, l.Deadline().Sub(until))
		}

		for _, f := range links[:2] {
			f.Next(drivertest.Release, lose)
		}
		if err := l.Unlock(); err == nil {
			t.Error("Unlock with two replies lost was confirmed")
		}
		r.unlock(r.lock(b, "n", nil))
	})
}

// TestLateProposal: a node that is asked late, after the release, gives back what it grants
// also if it answers the release when no proposal can arrive any more.
func TestLateProposal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 3)
		a, links := r.client(nil)
		r.unlock(r.lock(a, "first", nil))
		synctest.Wait() // until all nodes know
		start := time.Now()
		links[2].Next(drivertest.Propose, drivertest.Fault{
			LoseRequest: true, Err: driver.ErrUnknown, Again: []time.Duration{2650 * time.Millisecond}, // it may arrive for 2.7 s
		})
		l := r.lock(a, "n", nil)
		time.Sleep(time.Until(start.Add(2600 * time.Millisecond)))
		links[2].Next(drivertest.Release, drivertest.Fault{After: 200 * time.Millisecond})
		r.unlock(l)
		time.Sleep(time.Second)
		r.empty()
	})
}

// TestCancelReleasesVotes checks that a canceled Try releases the votes it has won
// and those that arrive later.
func TestCancelReleasesVotes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 3)
		stores := r.stores()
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
		r.empty()
	})
}

func TestRefused(t *testing.T) {
	for n, says := range map[int]string{
		0: "give 3 or more", 1: "use the one store by itself", 2: "give 3 or more",
		4: "leave one out or add one", 6: "6 nodes survive the loss of no more than 5 do",
	} {
		if _, err := quorum.New(newRig(t, n).stores(), nil); !errors.Is(err, holdfast.ErrInvalid) || !strings.Contains(err.Error(), says) {
			t.Errorf("%d nodes: %v; want %q", n, err, says)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 3)
		r.servers[2] = r.servers[0]
		c, _ := r.client(nil)
		_, err := c.Mutex("n", nil).Lock(t.Context())
		if !errors.Is(err, holdfast.ErrRefused) || !strings.Contains(err.Error(), "node 1 and node 3 are the same server") {
			t.Errorf("a server that is listed twice: %v", err)
		}
	})
}

// misconfigured is a node that must not vote until it is mended.
type misconfigured struct {
	*drivertest.Faulty
	mended atomic.Bool
}

func (m *misconfigured) Standing(ctx context.Context) (driver.Standing, error) {
	x, err := m.Faulty.Standing(ctx)
	if err == nil && !m.mended.Load() {
		x.Run, x.Unfit = "", "it does not tell its run id"
	}
	return x, err
}

// TestMendedWhileAway: a node that must not vote is stopped, mended and started. It has a
// vote then, also for clients that asked it meanwhile.
func TestMendedWhileAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 3)
		stores := r.stores()
		bad, other := &misconfigured{Faulty: drivertest.NewFaulty(stores[0])}, drivertest.NewFaulty(stores[1])
		stores[0], stores[1] = bad, other
		c, err := quorum.New(stores, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close(t.Context())
		r.unlock(r.lock(c, "n", nil))
		bad.Partition(driver.ErrUnavailable)
		time.Sleep(time.Minute)
		bad.mended.Store(true)
		bad.Heal()
		time.Sleep(time.Minute)
		other.Partition(driver.ErrUnavailable)
		r.unlock(r.lock(c, "n", nil))
	})
}

// TestNoRunIDs: nodes that do not tell their run id are not taken for one and the same,
// nor for some that only need to be trusted.
func TestNoRunIDs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 3)
		stores := r.stores()
		for i, s := range stores {
			r.servers[i].Forget()
			stores[i] = &misconfigured{Faulty: drivertest.NewFaulty(s)}
		}
		c, err := quorum.New(stores, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close(t.Context())
		if err := c.Ping(t.Context()); err == nil || !strings.Contains(err.Error(), "node 1, node 2, node 3: it does not tell its run id") ||
			strings.Contains(err.Error(), "quarantine=off") {
			t.Errorf("Ping: %v", err)
		}
	})
}

// TestKindsRefused: what a quorum cannot promise is refused, with the way out.
func TestKindsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 3)
		s, err := quorum.NewStore(r.stores(), nil)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close(t.Context())
		for says, x := range map[string]driver.Request{
			"no semaphores":          {Kind: driver.Permit},
			"none of kind read":      {Kind: driver.Read},
			"none of kind write":     {Kind: driver.Write},
			"no fair ones":           {Kind: driver.Mutex, Queue: true},
			"is longer than max_ttl": {Kind: driver.Mutex, TTL: time.Hour},
		} {
			x.Name, x.Owner = "n", "client:1"
			if _, err := s.Try(t.Context(), x); !errors.Is(err, driver.ErrRefused) || !strings.Contains(err.Error(), says) {
				t.Errorf("%+v: %v; want %q", x, err, says)
			}
		}
		r.empty()
	})
}

// TestClientClockSteps: the wall clock of a client's machine steps while it holds a
// lock. The hold goes on, nobody else is let in, and tokens grow.
func TestClientClockSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 3)
		other, _ := r.client(nil)
		s, err := quorum.NewStore(r.stores(), nil)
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
			l := r.lock(c, "n", nil)
			synctest.Wait() // for the third vote
			quorum.SetClock(s, step)
			time.Sleep(5 * time.Minute)
			r.held(other, "n")
			if err := l.Check(); err != nil {
				t.Errorf("after a step to %v: %v", step, err)
			}
			r.unlock(l)
			next := r.lock(other, "n", nil)
			if l.Token() <= last || next.Token() <= l.Token() {
				t.Errorf("after a step to %v tokens were %d, %d, %d", step, last, l.Token(), next.Token())
			}
			last = next.Token()
			r.unlock(next)
		}
	})
}

// TestDiagnose: the findings of a quorum tell who has no vote, and what that
// means for all.
func TestDiagnose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 3)
		c, links := r.client(nil)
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
			t.Errorf("of three nodes that vote: %v", w)
		}
		r.servers[0].Forget()
		if w := worst(); w["votes"] != driver.Warning || w["vote"] != driver.Warning || w["probe"] != driver.Fine {
			t.Errorf("with one node in quarantine: %v", w)
		}
		links[1].Partition(driver.ErrUnavailable)
		if w := worst(); w["votes"] != driver.Critical || w["probe"] != driver.Critical {
			t.Errorf("with another one dead: %v", w)
		}
	})
}

// TestHolderHasVotes: an operator sees which nodes keep a lock, and takes it away
// at all of them.
func TestHolderHasVotes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 3)
		a, _ := r.client(nil)
		b, _ := r.client(nil)
		l := r.lock(a, "n", nil)
		synctest.Wait() // for the third vote
		h, err := b.Holder(t.Context(), "n")
		if err != nil || h.Votes != "node 1, node 2, node 3" || h.Token != l.Token() || h.Fingerprint != l.Fingerprint() {
			t.Errorf("the holder is %+v, %v", h, err)
		}
		if err := b.Revoke(t.Context(), h, nil); err != nil {
			t.Errorf("Revoke: %v", err)
		}
		synctest.Wait()
		if err := l.Check(); !errors.Is(err, holdfast.ErrRevoked) {
			t.Errorf("the holder was told %v", err)
		}
		_ = l.Unlock()
		r.unlock(r.lock(b, "n", nil))
	})
}
