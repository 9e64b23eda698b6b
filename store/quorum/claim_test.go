package quorum_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/store/quorum"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// clientAt returns a client with the given round-trip time, which cannot reach the first few nodes.
func (q *memQuorum) clientAt(roundTrip time.Duration, unreachable int) (*holdfast.Client, []*drivertest.Faulty) {
	c, links := q.client(&quorum.Options{NoQuarantine: true})
	for i, link := range links {
		link.Plan(func(drivertest.Call) drivertest.Fault {
			return drivertest.Fault{Before: roundTrip / 2, After: roundTrip / 2, LoseRequest: i < unreachable}
		})
	}
	return c, links
}

func TestDistantClientsGetTheirTurns(t *testing.T) {
	for _, work := range []time.Duration{70 * time.Millisecond, 4 * time.Second} {
		for down := range 2 {
			t.Run(fmt.Sprintf("holds of %v, %d down", work, down), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { distantClientsGetTurns(newMemQuorum(t, 3), work, down) })
			})
		}
	}
}

func distantClientsGetTurns(q *memQuorum, work time.Duration, down int) {
	var near, far sync.WaitGroup
	ctx, stop := context.WithCancel(q.Context())
	for range 4 {
		c, _ := q.clientAt(0, down)
		m := c.Mutex("n", nil)
		near.Go(func() {
			for l, err := m.Lock(ctx); err == nil; l, err = m.Lock(ctx) {
				time.Sleep(work)
				q.unlock(l)
			}
		})
	}
	for _, roundTrip := range []time.Duration{100 * time.Millisecond, 250 * time.Millisecond} {
		c, _ := q.clientAt(roundTrip, down)
		m := c.Mutex("n", &holdfast.MutexOptions{Wait: 6*time.Second + 8*work})
		far.Go(func() {
			for range 4 {
				time.Sleep(time.Second)
				l, err := m.Lock(ctx)
				if err != nil {
					q.Errorf("the client at %v: %v", roundTrip, err)
					return
				}
				q.unlock(l)
			}
		})
	}
	far.Wait()
	stop()
	near.Wait()
}

func TestWaiterThatGivesUpWithdrawsItsClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if took := tryLockAfterClaim(newMemQuorum(t, 3), drivertest.Fault{}); took != 0 {
			t.Errorf("TryLock took %v, want no delay", took)
		}
	})
}

func TestClaimOfFailedWaiterOnlyDelays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if took := tryLockAfterClaim(newMemQuorum(t, 3), drivertest.Fault{LoseRequest: true}); took != time.Second {
			t.Errorf("TryLock took %v, want the longest window of 1s", took)
		}
	})
}

// tryLockAfterClaim returns how long TryLock takes after a distant waiter with a claim has given up.
func tryLockAfterClaim(q *memQuorum, withdrawal drivertest.Fault) time.Duration {
	near, _ := q.clientAt(0, 0)
	far, links := q.clientAt(400*time.Millisecond, 0)
	for _, link := range links {
		link.Next(drivertest.Withdraw, withdrawal)
	}
	l := q.lock(near, "n", nil)
	var waiter sync.WaitGroup
	waiter.Go(func() {
		m := far.Mutex("n", &holdfast.MutexOptions{Wait: 8 * time.Second})
		if _, err := m.Lock(q.Context()); !errors.Is(err, holdfast.ErrHeld) {
			q.Errorf("the distant client: %v, want ErrHeld", err)
		}
	})
	time.Sleep(5 * time.Second)
	q.unlock(l)
	l = q.lock(near, "n", nil) // overtakes the waiter
	waiter.Wait()
	time.Sleep(2 * time.Second)
	q.unlock(l)

	other, _ := q.clientAt(0, 0)
	began := time.Now()
	q.unlock(q.lock(other, "n", nil))
	return time.Since(began)
}

func TestMemoryNodeKeepsClaims(t *testing.T) {
	s := memstore.NewServer().Store()
	x, err := s.(driver.Proposer).Standing(t.Context())
	if err = errors.Join(err, s.(driver.Proposer).Admit(t.Context(), x.Run, 1)); err != nil {
		t.Fatal(err)
	}
	checkClaims(t, s)
}

func TestRedisNodeKeepsClaims(t *testing.T) {
	t.Parallel()
	for _, layout := range []redisstore.Layout{redisstore.HashLayout, redisstore.StringLayout} {
		q := newRedisQuorum(t, 1, time.Hour, redistest.Spec{})
		q.options.Layout = layout
		q.withNode(0, func(s driver.Proposer, _ driver.Standing) { checkClaims(t, s.(driver.Store)) })
	}
}

// checkClaims tests the rules of driver.Claim on one node.
func checkClaims(t *testing.T, s driver.Store) {
	const client = "00000000-0000-0000-0000-000000000000"
	token, held := int64(100), driver.Hold{}
	propose := func(p driver.Proposal) string {
		token++
		p.Token = token
		p.Request = driver.Request{Name: "n", Kind: driver.Mutex, Owner: fmt.Sprint(client+":", token), TTL: time.Hour}
		g, err := s.(driver.Proposer).Propose(t.Context(), p)
		switch b, busy := errors.AsType[*driver.Busy](err); {
		case err == nil:
			held = g.Hold
			return "granted"
		case !busy:
			return err.Error()
		case b.Reserved:
			return "reserved"
		}
		return "held"
	}
	release := func() {
		if _, err := s.Release(t.Context(), held); err != nil {
			t.Fatal(err)
		}
	}
	ranked := func(rank int64) driver.Proposal {
		return driver.Proposal{Claim: driver.Claim{Rank: rank, Window: time.Hour}}
	}
	var plain driver.Proposal
	for _, step := range []struct {
		what         string
		afterRelease bool
		proposal     driver.Proposal
		want         string
	}{
		{"the first holder", false, plain, "granted"},
		{"a waiter that nobody has overtaken", false, ranked(101), "held"},
		{"its rival", true, plain, "granted"},
		{"an overtaken waiter", false, ranked(20), "held"},
		{"an earlier one", false, ranked(9), "held"},
		{"a later one", false, ranked(10), "held"},
		{"a rival without a claim", true, plain, "reserved"},
		{"a repair", false, driver.Proposal{Repair: true}, "granted"},
		{"the later waiter", true, ranked(10), "reserved"},
		{"the earliest waiter", false, ranked(9), "granted"},
		{"a rival after that turn", true, plain, "granted"},
		{"a waiter that leaves", false, driver.Proposal{Claim: driver.Claim{Rank: 9, Window: 50 * time.Millisecond}}, "held"},
		{"the rival that starts its window", true, plain, "reserved"},
	} {
		if step.afterRelease {
			release()
		}
		if got := propose(step.proposal); got != step.want {
			t.Fatalf("%s: %s, want %s", step.what, got, step.want)
		}
	}
	testutil.Eventually(t, "the end of the window", func() bool { return propose(plain) == "granted" })

	propose(ranked(9))
	release()
	for _, w := range []struct {
		client string
		rank   int64
		want   string
	}{{"other", 9, "reserved"}, {client, 8, "reserved"}, {client, 9, "granted"}, {client, 9, "held"}} {
		err := s.(driver.Proposer).Withdraw(t.Context(), "n", w.client, w.rank)
		if got := propose(plain); err != nil || got != w.want {
			t.Errorf("after Withdraw(%s, %d) = %v: %s, want %s", w.client, w.rank, err, got, w.want)
		}
	}
}
