//go:build soak && unix

package promises

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// advanceWindow is the time before its turn in which a waiter on Redis has confirmed its TTL.
const advanceWindow = 100 * time.Millisecond

// nextInLine calls join, which must start a wait for the mutex "k". It returns the lease of a
// holder whose turn has just begun, so that the waiter has just become the first.
func (s *site) nextInLine(ctx context.Context, join func()) *holdfast.Lease {
	k, operator := kind{name: "k", mode: mutex}, s.client()
	awaitWaiters := func(n int) {
		testutil.Eventually(s, fmt.Sprint(n, " calls wait"), func() bool {
			waiters, _ := operator.Waiters(ctx, k.name)
			return len(waiters) == n
		})
	}
	first := s.Granted(k.lock(ctx, s.client()))
	second := k.start(ctx, s.client())
	awaitWaiters(1)
	join()
	awaitWaiters(2)
	time.Sleep(3 * advanceWindow) // Both subscribe meanwhile.
	s.Unlock(first)
	held := testutil.Receive(s, "the second holder's lock", second)
	s.NoErr(held.err)
	time.Sleep(advanceWindow / 5) // The waiter confirms meanwhile.
	return held.lease
}

// onQueues runs f on the stores that serve the waiters of a plain mutex in order.
func onQueues(t *testing.T, name string, f func(*site)) {
	inRealTime(t, alone, name, func(s *site) {
		if !s.Direct().Profile().Queue {
			s.Skip("not applicable: the store does not hand a lock to its first waiter")
		}
		f(s)
	})
}

// The bound on failed waiters holds for one that is killed at any time, and for one that is
// frozen before the last moments of its wait.
func TestWaiterThatFailsJustBeforeItsTurnIsPassed(t *testing.T) {
	for name, lead := range map[string]time.Duration{"killed": 0, "frozen": advanceWindow} {
		onQueues(t, name, func(s *site) {
			if s.Bounds.DeadWaiter == 0 {
				s.Skip("not applicable: a waiter's place lasts as long as its session")
			}
			ctx, p := s.within(2*time.Minute), s.Process()
			holder := s.nextInLine(ctx, func() { p.Send("lock k 1h") })
			failures[name](s, p)
			time.Sleep(lead)
			s.Unlock(holder)
			s.Granted(s.client().Mutex("k", nil).Lock(s.within(s.Bounds.DeadWaiter)))
		})
	}
}

func TestHolderStoppedRightAfterAHandoffKeepsItsLock(t *testing.T) {
	onQueues(t, "", func(s *site) {
		ctx, p := s.within(2*time.Minute), s.Process()
		s.Unlock(s.nextInLine(ctx, func() { p.Send("lock k %v", defaultTTL) }))
		p.Reply()
		s.freeze(p)
		rival := kind{name: "k", mode: mutex}.start(ctx, s.client())
		time.Sleep(shortPause)
		p.Thaw()
		p.Want("ok", "check k")
		s.Must("the rival still waits", len(rival) == 0)
		p.Want("ok", "unlock k")
		s.NoErr((<-rival).unlock())
	})
}

func TestHolderCutOffRightAfterAHandoffHasItsTimeToStop(t *testing.T) {
	onQueues(t, "", func(s *site) {
		ctx, k := s.within(2*time.Minute), kind{name: "k", mode: mutex, ttl: 10 * time.Second}
		remote, link := s.remote()
		var handed <-chan entry
		s.Unlock(s.nextInLine(ctx, func() { handed = k.start(ctx, remote) }))
		held := <-handed
		s.NoErr(held.err)
		rival := k.start(ctx, s.client())
		link.Silence(k.ttl * 3 / 2)
		next := <-rival
		s.NoErr(next.unlock())
		if gap := next.at.Sub(held.lease.Deadline()); gap < held.lease.Margin() {
			s.Errorf("the rival entered %v after the holder's deadline, want at least %v", gap, held.lease.Margin())
		}
	})
}
