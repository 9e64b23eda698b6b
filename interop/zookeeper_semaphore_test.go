package interop

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// permitsOf returns the kind of a locker that takes n permits of a semaphore.
func permitsOf(n, limit int) string { return fmt.Sprintf("%dof%d", n, limit) }

// takePermits returns when l has its permits.
func (p *zkPair) takePermits(l zkLocker) zkCall {
	p.Helper()
	c := startLocking(l)
	p.granted(c)
	return c
}

// waitForPermits starts to lock l, and returns when it is in the semaphore's queue.
func (p *zkPair) waitForPermits(l zkLocker) zkCall {
	p.Helper()
	n, c := p.length(p.name+"/locks"), startLocking(l)
	p.awaitClaims("locks", n+1)
	return c
}

func (p *zkPair) awaitClaims(parent string, n int) {
	p.Helper()
	testutil.Eventually(p, fmt.Sprint(parent, " has ", n, " children"), func() bool { return p.length(p.name+"/"+parent) == n })
}

// Each side counts the other's permits, and is woken by its release.
func TestCuratorSemaphoreIsShared(t *testing.T) {
	eachCuratorSide(t, func(p *zkPair, first, other zkSide) {
		two, one := p.takePermits(first("2of4")), p.takePermits(first("1of4"))
		last := p.takePermits(other("1of4"))
		a, b := p.waitForPermits(other("1of4")), p.waitForPermits(other("1of4"))
		c := p.waitForPermits(other("1of4"))
		p.waiting(a, b, c)
		p.release(two)
		p.granted(a, b)
		p.waiting(c)
		p.release(one)
		p.granted(c)
		p.release(last, a, b, c)
		p.takePermits(first("4of4"))
	})
}

// Waiters behind Curator's must not add to the total that it waits for.
func TestCuratorSemaphoreKeepsOrder(t *testing.T) {
	eachCuratorSide(t, func(p *zkPair, first, other zkSide) {
		holder := p.takePermits(first("1of1"))
		var queue []zkCall
		for _, side := range []zkSide{other, first, first, other, other, first} {
			queue = append(queue, p.waitForPermits(side("1of1")))
		}
		for i, next := range queue {
			p.waiting(queue[i:]...)
			p.release(holder)
			p.granted(next)
			holder = next
		}
	})
}

func TestCuratorDoesNotPassLargeRequest(t *testing.T) {
	p := newCuratorPair(t)
	holder := p.takePermits(p.theirLocker("1of3"))
	large := p.waitForPermits(p.ourLocker("3of3"))
	small := p.waitForPermits(p.theirLocker("1of3"))
	p.waiting(large, small)
	p.release(holder)
	p.granted(large)
	p.waiting(small)
	p.release(large)
	p.granted(small)
}

func TestKilledCuratorReturnsPermits(t *testing.T) {
	p := newCuratorPair(t)
	p.d = p.theirs(2 * shortTTL)
	p.takePermits(p.theirLocker("2of2"))
	p.d.Send(Request{Op: "lock", Kind: "1of2", Name: p.name, Wait: -1})
	p.awaitClaims("leases", 3)
	ours := p.waitForPermits(p.ourLocker("2of2"))
	p.waiting(ours)
	p.d.Kill()
	p.granted(ours)
}

// Curator reads the list of all permits, which must stay below its limit of 1 MB.
func TestCuratorSharesLargestSemaphore(t *testing.T) {
	p := newCuratorPair(t)
	var holds []zkCall
	for range holdfast.MaxLimit / holdfast.MaxPermits {
		holds = append(holds, p.takePermits(p.ourLocker(permitsOf(holdfast.MaxPermits, holdfast.MaxLimit))))
	}
	theirs := p.waitForPermits(p.theirLocker(permitsOf(1, holdfast.MaxLimit)))
	p.awaitClaims("leases", holdfast.MaxLimit+1)
	p.waiting(theirs)
	p.release(holds[0])
	p.granted(theirs)
	p.release(holds[1:]...)
}

// Curator takes several permits one at a time. Its two threads that ask for two can
// therefore keep two while they wait, which still leaves room for the largest request.
func TestCuratorSemaphoreUnderLoad(t *testing.T) {
	const limit = 5
	p := newCuratorPair(t)
	var inside, most atomic.Int64
	var wg sync.WaitGroup
	rounds := testutil.Rounds(t, 100, 100)
	run := func(side zkSide, largest int) {
		for range rounds {
			n := 1 + rand.N(largest)
			l := side(permitsOf(n, limit))
			if err := l.lock(); err != nil {
				t.Error(err)
				return
			}
			if held := inside.Add(int64(n)); held > limit {
				t.Errorf("%d permits are held", held)
			} else if held == limit {
				most.Store(held)
			}
			time.Sleep(rand.N(20 * time.Millisecond))
			inside.Add(int64(-n))
			if err := l.unlock(); err != nil {
				t.Error(err)
			}
		}
	}
	for _, largest := range []int{1, 1, 2, 2} {
		wg.Go(func() { run(p.theirLocker, largest) })
		wg.Go(func() { run(p.ourLocker, largest+1) })
	}
	wg.Wait()
	if most.Load() != limit {
		t.Error("the semaphore was never full")
	}
	p.awaitClaims("locks", 0)
	p.awaitClaims("leases", 0)
}

// Holdfast lists Curator's permits and waiters, and can free a permit.
func TestCuratorSemaphoreIsInspected(t *testing.T) {
	p := newCuratorPair(t)
	p.takePermits(p.theirLocker("1of3"))
	p.takePermits(p.ourLocker("2of3"))
	theirs, ours := p.waitForPermits(p.theirLocker("1of3")), p.waitForPermits(p.ourLocker("2of3"))
	p.awaitClaims("leases", 4)
	holders, err := p.client.HoldersOf(t.Context(), p.name)
	servertest.Check(t, err)
	waiters, err := p.client.Waiters(t.Context(), p.name)
	servertest.Check(t, err)
	var got []string
	for _, h := range holders {
		got = append(got, fmt.Sprintf("holds %d of %d foreign=%v", h.Permits, h.Limit, h.Foreign))
	}
	for _, w := range waiters {
		got = append(got, fmt.Sprintf("wants %d foreign=%v", w.Permits, w.Foreign))
	}
	want := []string{"holds 1 of 0 foreign=true", "holds 2 of 3 foreign=false", "wants 1 foreign=true", "wants 2 foreign=false"}
	if !slices.Equal(got, want) {
		t.Fatalf("got %q, want %q", got, want)
	}
	if _, err := p.client.Mutex(p.name, nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrKind) {
		t.Errorf("TryLock returned %v, want ErrKind", err)
	}
	servertest.Check(t, p.client.Revoke(t.Context(), holders[0], &holdfast.RevokeOptions{Now: true}))
	p.granted(theirs)
	p.waiting(ours)
}
