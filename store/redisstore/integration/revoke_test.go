package integration

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// TestRevokeNotifiesHolder checks that a holder learns of a revocation without a
// renewal, and that a waiter acquires the lock only after the holder has released it.
func TestRevokeNotifiesHolder(t *testing.T) {
	onServerAndCluster(t, func(e *testEnv) {
		a, b, store := e.open(), e.open(), e.newStore()
		l := e.lockAndSubscribe(a, "k")
		next := make(chan *holdfast.Lease, 1)
		go func() {
			l, err := b.Mutex("k", nil).Lock(e.Context())
			if err != nil {
				e.Error(err)
			}
			next <- l
		}()
		e.waitSubscribed(e.channel("k"))
		h := e.inspect(store, "k")
		e.revoke(store, h, false)
		e.revoke(store, h, false)
		e.waitLeaseEnd(l, holdfast.ErrRevoked)
		if got := e.inspect(store, "k"); !got.Revoked || got.Owner != h.Owner || got.Left <= 0 {
			e.Errorf("Inspect: %+v", got)
		}
		select {
		case <-next:
			e.Error("the waiter acquired the lock before the holder released it")
		default:
		}
		e.unlock(l)
		select {
		case n := <-next:
			e.unlock(n)
		case <-time.After(waitTimeout):
			e.Fatalf("the waiter did not acquire the lock within %v of its release", waitTimeout)
		}
	})
}

// TestRevokeBeforeAndAfterSubscribe checks that a holder learns of a revocation without
// a renewal, whether or not its client has subscribed yet.
func TestRevokeBeforeAndAfterSubscribe(t *testing.T) {
	onSharedServer(t, func(e *testEnv) {
		a, store := e.open(), e.newStore()
		for range 2 { // the first hold makes the client subscribe
			l := e.lock(a, "k", &holdfast.MutexOptions{TTL: time.Hour, NoRenew: true})
			e.revoke(store, e.inspect(store, "k"), false)
			e.waitLeaseEnd(l, holdfast.ErrRevoked)
			e.unlock(l)
		}
	})
}

// TestRevokeNowFreesLock checks that an immediate revocation frees the lock and still
// notifies the holder.
func TestRevokeNowFreesLock(t *testing.T) {
	onServerAndCluster(t, func(e *testEnv) {
		a, b, store := e.open(), e.open(), e.newStore()
		l := e.lockAndSubscribe(a, "k")
		h := e.inspect(store, "k")
		e.revoke(store, h, true)
		n, err := b.Mutex("k", nil).TryLock(e.Context())
		if err != nil {
			e.Fatal(err)
		}
		e.waitLeaseEnd(l, holdfast.ErrRevoked)
		for _, now := range []bool{false, true} {
			if err := store.Break(e.Context(), h.Name, h.Owner, h.Token, now); !errors.Is(err, driver.ErrGone) {
				e.Errorf("Break of the previous hold: %v, want ErrGone", err)
			}
		}
		if err := l.Unlock(); err == nil {
			e.Error("Unlock succeeded after an immediate revocation")
		}
		if got := e.inspect(store, "k"); got.Revoked || got.Token != n.Token() {
			e.Errorf("the next hold was modified: %+v", got)
		}
		e.unlock(n)
	})
}

// TestRevokeThenFree checks that a revocation with the wrong token has no effect, and that
// a revoked hold can still be freed immediately.
func TestRevokeThenFree(t *testing.T) {
	onServerAndCluster(t, func(e *testEnv) {
		a, store := e.open(), e.newStore()
		l := e.lockAndSubscribe(a, "k")
		h := e.inspect(store, "k")
		for _, now := range []bool{false, true} {
			if err := store.Break(e.Context(), "k", h.Owner, h.Token-1, now); !errors.Is(err, driver.ErrGone) {
				e.Errorf("Break with the wrong token: %v, want ErrGone", err)
			}
		}
		if h := e.inspect(store, "k"); h.Revoked {
			e.Errorf("Break with the wrong token revoked the hold: %+v", h)
		}
		e.revoke(store, h, false)
		e.revoke(store, h, true)
		if left := e.pttl(e.key("k")); left != -2 {
			e.Errorf("the lock still exists, with PTTL %d", left)
		}
		e.waitLeaseEnd(l, holdfast.ErrRevoked)
	})
}

// TestForgedRevocation checks that a holder verifies a revocation notification with the
// server, because any client can publish one.
func TestForgedRevocation(t *testing.T) {
	onSharedServer(t, func(e *testEnv) {
		link := redistest.NewLink(t, e.Addr())
		a, store := e.openAt(link.Addr()), e.newStore()
		l, other := e.lockAndSubscribe(a, "k"), e.lock(a, "other", longTTL)
		link.ClearHistory()
		for _, text := range []string{"", "nothing", strings.Repeat("x", 1<<20), "k"} {
			if n := e.Do("PUBLISH", e.clientChannel("k"), text); n != int64(1) {
				e.Errorf("%v clients received the notification, want 1", n)
			}
		}
		link.WaitReply(t, e.owner("k"))
		if err := errors.Join(a.Ping(e.Context()), l.Check(), other.Check()); err != nil {
			e.Errorf("after a forged notification: %v", err)
		}
		e.revoke(store, e.inspect(store, "k"), false)
		e.waitLeaseEnd(l, holdfast.ErrRevoked)
		e.unlock(l)
		e.unlock(other)
	})
}

// TestRevocationCheckWithoutTTL checks that verifying a notification does not modify a
// key whose TTL was removed. Such a key has PTTL -1, which compares below every TTL.
func TestRevocationCheckWithoutTTL(t *testing.T) {
	onSharedServer(t, func(e *testEnv) {
		link := redistest.NewLink(t, e.Addr())
		a := e.openAt(link.Addr())
		l := e.lockAndSubscribe(a, "k")
		e.Do("PERSIST", e.key("k"))
		link.ClearHistory()
		e.Do("PUBLISH", e.clientChannel("k"), "k")
		link.WaitReply(t, e.owner("k"))
		if left := e.pttl(e.key("k")); left != -1 {
			e.Errorf("PTTL after the holder's check = %d, want -1", left)
		}
		e.unlock(l)
	})
}

// TestRevokeRedissonLock revokes a Redisson lock with a reentry count of two. Redisson's
// renewal must no longer find its field, so that the lock expires.
func TestRevokeRedissonLock(t *testing.T) {
	onServerAndCluster(t, func(e *testEnv) {
		c, store := e.open(), e.newStore()
		e.putLock("k", redissonOwner, waitTimeout)
		e.revoke(store, e.inspect(store, "k"), false)
		if got := e.owner("k"); got != "revoked:"+redissonOwner {
			e.Errorf("owner = %q, want the revoked marker and the Redisson owner", got)
		}
		if e.layout == redisstore.HashLayout {
			if renewed := e.Do("EVAL", redissonRenewScript, 1, e.key("k"), waitTimeout.Milliseconds(), redissonOwner); renewed != int64(0) {
				e.Error("Redisson renewed a revoked lock")
			}
		}
		if left := e.pttl(e.key("k")); left <= 0 || left > waitTimeout.Milliseconds() {
			e.Errorf("PTTL = %d, want 1 to %d", left, waitTimeout.Milliseconds())
		}
		if _, err := c.Mutex("k", nil).TryLock(e.Context()); !errors.Is(err, holdfast.ErrHeld) {
			e.Errorf("TryLock: %v, want ErrHeld", err)
		}
		e.Do("PEXPIRE", e.key("k"), 1) // simulate expiry
		e.unlock(e.lock(c, "k", nil))

		e.putLock("k", redissonOwner, waitTimeout)
		e.revoke(store, e.inspect(store, "k"), true)
		e.unlock(e.tryLock(c, "k"))
	})
}

// redissonRenewScript renews a lock as Redisson's watchdog does: only if the thread's
// field exists.
const redissonRenewScript = `
if redis.call('hexists', KEYS[1], ARGV[2]) == 1 then
  return redis.call('pexpire', KEYS[1], ARGV[1])
end
return 0`

// TestRevokeMinimumHold checks that only an immediate revocation affects a lock that was
// released and is still in its minimum hold.
func TestRevokeMinimumHold(t *testing.T) {
	onServerAndCluster(t, func(e *testEnv) {
		a, b, store := e.open(), e.open(), e.newStore()
		e.unlock(e.lock(a, "k", &holdfast.MutexOptions{AtLeast: waitTimeout}))
		h := e.inspect(store, "k")
		if !h.Resting {
			e.Errorf("Inspect = %+v, want Resting", h)
		}
		e.revoke(store, h, false)
		if got := e.inspect(store, "k"); !got.Resting || got.Revoked {
			e.Errorf("Break modified a minimum hold: %+v", got)
		}
		e.revoke(store, h, true)
		e.unlock(e.tryLock(b, "k"))
	})
}

// TestRevokeWithoutTTL checks that a lock without a TTL, as a plain SET NX creates, can
// only be revoked immediately.
func TestRevokeWithoutTTL(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Shared(t), redisstore.StringLayout)
	c, store := e.open(), e.newStore()
	for name, owner := range map[string]string{"foreign": "somebody", "huge": strings.Repeat("\x00\xff", 1<<19), "ours": holdfastOwner} {
		e.putLock(name, owner, 0)
		e.checkUnchanged(name, func() {
			h := e.inspect(store, name)
			err := store.Break(e.Context(), name, h.Owner, h.Token, false)
			if !errors.Is(err, driver.ErrRefused) || !strings.Contains(err.Error(), "free it immediately instead") {
				t.Errorf("Break of %s: %v, want ErrRefused with a remedy", name, err)
			}
			if err := c.Revoke(e.Context(), e.holder(c, name), nil); !errors.Is(err, holdfast.ErrRefused) {
				t.Errorf("Revoke of %s: %v, want ErrRefused", name, err)
			}
		})
		if err := c.Revoke(e.Context(), e.holder(c, name), &holdfast.RevokeOptions{Now: true, Unrecognized: name != "ours"}); err != nil {
			t.Error(err)
		}
		e.unlock(e.tryLock(c, name))
	}
}

// TestRevokeWhileUnsubscribed checks that a client verifies its holds when it
// subscribes, and so detects a revocation whose notification it missed.
func TestRevokeWhileUnsubscribed(t *testing.T) {
	t.Parallel()
	t.Run("before the first subscription", func(t *testing.T) {
		onServerAndCluster(t, func(e *testEnv) {
			a, store := e.open(), e.newStore()
			e.lock(a, "older", longTTL) // starts the delay after which the client subscribes
			<-time.After(100 * time.Millisecond)
			l := e.lock(a, "k", &holdfast.MutexOptions{TTL: longTTL.TTL, NoRenew: true})
			e.revoke(store, e.inspect(store, "k"), false)
			e.waitLeaseEnd(l, holdfast.ErrRevoked)
		})
	})
	t.Run("while disconnected", func(t *testing.T) {
		onSharedServer(t, func(e *testEnv) {
			link := redistest.NewLink(t, e.Addr())
			a, store := e.openAt(link.Addr()), e.newStore()
			l := e.lockAndSubscribe(a, "k")
			link.Refuse()
			link.Reset()
			testutil.Eventually(e, "the subscription is gone", func() bool { return e.Do("PUBSUB", "NUMSUB", e.clientChannel("k")).([]any)[1] == int64(0) })
			e.revoke(store, e.inspect(store, "k"), true)
			link.Accept()
			e.waitLeaseEnd(l, holdfast.ErrLost)
		})
	})
}

// TestRevokeLeavesOtherDataAlone checks that a string that no known library would write is
// changed only on request.
func TestRevokeLeavesOtherDataAlone(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Shared(t), redisstore.StringLayout)
	c, ctx := e.open(), t.Context()
	for _, value := range []string{"", "42", "ann@example.com", "revoked:yesterday", "rest:day", `{"items":"` + strings.Repeat("x", 1000) + `"}`} {
		for _, ttl := range []time.Duration{0, time.Hour} {
			e.putLock("cart", value, ttl)
			h := e.holder(c, "cart")
			if !h.Unrecognized {
				t.Errorf("%.20q is recognized as a lock", value)
			}
			h.Unrecognized = false // the stored value decides
			e.checkUnchanged("cart", func() {
				for _, o := range []*holdfast.RevokeOptions{nil, {Now: true}} {
					revoked, allErr := admin.Of(c).RevokeAll(ctx, []holdfast.Holder{h}, o)
					for _, err := range []error{c.Revoke(ctx, h, o), allErr} {
						if !errors.Is(err, holdfast.ErrUnrecognized) || !errors.Is(err, holdfast.ErrRefused) ||
							!strings.Contains(err.Error(), "RevokeOptions.Unrecognized") || revoked != nil {
							t.Errorf("revoking %.20q with %+v: %v, want ErrUnrecognized with a remedy", value, o, err)
						}
					}
				}
			})
			if ttl > 0 {
				if e.noError(nil, c.Revoke(ctx, h, &holdfast.RevokeOptions{Unrecognized: true})); !e.holder(c, "cart").Revoked {
					t.Errorf("%.20q was not revoked", value)
				}
			}
			e.noError(admin.Of(c).RevokeAll(ctx, []holdfast.Holder{e.holder(c, "cart")}, &holdfast.RevokeOptions{Now: true, Unrecognized: true}))
			e.unlock(e.tryLock(c, "cart"))
		}
	}
	e.putLock("redsync", "k3JxP9vQ2mZt7RbW4nYc8A==", time.Hour)
	e.noError(nil, c.Revoke(ctx, e.holder(c, "redsync"), nil))
	e.noError(nil, c.Revoke(ctx, e.holder(c, "redsync"), &holdfast.RevokeOptions{Now: true}))
}
