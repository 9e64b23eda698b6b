//go:build soak

package integration

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// TestRevocationAtAnyAge checks that a holder is notified of a revocation at any age of
// its hold, including around the time at which its client first subscribes.
func TestRevocationAtAnyAge(t *testing.T) {
	onSharedServer(t, func(e *testEnv) {
		store := e.newStore()
		for age := 100 * time.Millisecond; age < time.Second; age += 100 * time.Millisecond {
			l := e.lock(e.open(), "k", &holdfast.MutexOptions{TTL: time.Hour, NoRenew: true})
			time.Sleep(age)
			e.revoke(store, e.inspect(store, "k"), false)
			e.waitLeaseEnd(l, holdfast.ErrRevoked)
			e.unlock(l)
		}
	})
}

// TestRevokeWithoutNotification checks that, without pub/sub, a revoked lease ends at
// its next renewal, or at its deadline if it is not renewed. No other client may acquire
// the lock before then.
func TestRevokeWithoutNotification(t *testing.T) {
	t.Parallel()
	for _, noRenew := range []bool{false, true} {
		name, cause := "renewing", holdfast.ErrRevoked
		if noRenew {
			name, cause = "not renewing", holdfast.ErrLost
		}
		t.Run(name, func(t *testing.T) {
			onSharedServer(t, func(e *testEnv) {
				link := redistest.NewLink(t, e.Addr())
				link.DropRequests(subscribeCommand)
				a, b, store := e.openAt(link.Addr()), e.open(), e.newStore()
				l := e.lock(a, "k", &holdfast.MutexOptions{TTL: 6 * time.Second, NoRenew: noRenew})
				e.revoke(store, e.inspect(store, "k"), false)
				deadline := l.Deadline()
				n := e.lock(b, "k", nil)
				if l.Context().Err() == nil {
					e.Error("the waiter acquired the lock before the revoked lease ended")
				}
				e.waitLeaseEnd(l, cause)
				if time.Now().Before(deadline) {
					e.Error("the lock was free before the deadline of a lease that was not released")
				}
				e.unlock(n)
			})
		})
	}
}

// TestRevocationMessageAfterCheck checks the cause of a loss that the check after a new
// subscription finds before the revocation message arrives.
func TestRevocationMessageAfterCheck(t *testing.T) {
	onSharedServer(t, func(e *testEnv) {
		link := redistest.NewLink(t, e.Addr())
		link.HoldRequests(subscribeCommand)
		l := e.lock(e.openAt(link.Addr()), "k", &holdfast.MutexOptions{TTL: time.Hour, NoRenew: true})
		owner, channel := e.owner("k"), e.clientChannel("k")
		link.WaitRequest(e, subscribeCommand)
		e.Do("DEL", e.key("k"))
		link.ClearHistory()
		link.Resume()
		link.WaitReply(e, owner)
		e.Do("PUBLISH", channel, "k")
		e.waitLeaseEnd(l, holdfast.ErrRevoked)
	})
}
