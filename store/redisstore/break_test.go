package redisstore_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// tellable takes a lock that nothing but a push can end while a test waits, and
// waits until its client can be told.
func (s *site) tellable(c *holdfast.Client, name string) *holdfast.Lease {
	s.Helper()
	l := s.lock(c, name, &holdfast.MutexOptions{TTL: long.TTL, NoRenew: true})
	s.subscribed(s.clientChannel(name))
	return l
}

// takes breaks a hold as it was seen.
func (s *site) takes(store *redisstore.Store, h driver.Holding, now bool) {
	s.Helper()
	if err := store.Break(s.Context(), h.Name, h.Owner, h.Token, now); err != nil {
		s.Errorf("Break: %v", err)
	}
}

// An operator takes a lock away: its holder is told, without a renewal. The next
// one enters when the first has ended and unlocked.
func TestBreakIsPushed(t *testing.T) {
	everywhere(t, func(s *site) {
		a, b, store := s.open(), s.open(), s.store()
		l := s.tellable(a, "k")
		next := make(chan *holdfast.Lease, 1)
		go func() {
			l, err := b.Mutex("k", nil).Lock(s.Context())
			if err != nil {
				s.Error(err)
			}
			next <- l
		}()
		s.subscribed(s.channel("k"))
		h := s.holding(store, "k")
		s.takes(store, h, false)
		s.takes(store, h, false)
		s.ends(l, holdfast.ErrRevoked)
		if got := s.holding(store, "k"); !got.Revoked || got.Owner != h.Owner || got.Left <= 0 {
			s.Errorf("Inspect: %+v", got)
		}
		select {
		case <-next:
			s.Error("the next one entered before the first had unlocked")
		default:
		}
		s.unlock(l)
		select {
		case n := <-next:
			s.unlock(n)
		case <-time.After(limit):
			s.Fatalf("the name is not free %v after its holder unlocked", limit)
		}
	})
}

// A holder is notified of a revocation without a renewal, whether that comes before or
// after its client has subscribed.
func TestBreakIsHeardSoon(t *testing.T) {
	sharing(t, func(s *site) {
		a, store := s.open(), s.store()
		for range 2 { // the first hold makes the client subscribe
			l := s.lock(a, "k", &holdfast.MutexOptions{TTL: time.Hour, NoRenew: true})
			s.takes(store, s.holding(store, "k"), false)
			s.ends(l, holdfast.ErrRevoked)
			s.unlock(l)
		}
	})
}

// With now the name is free at once, and the holder is told all the same.
func TestBreakNow(t *testing.T) {
	everywhere(t, func(s *site) {
		a, b, store := s.open(), s.open(), s.store()
		l := s.tellable(a, "k")
		h := s.holding(store, "k")
		s.takes(store, h, true)
		n, err := b.Mutex("k", nil).TryLock(s.Context())
		if err != nil {
			s.Fatal(err)
		}
		s.ends(l, holdfast.ErrRevoked)
		for _, now := range []bool{false, true} { // late
			if err := store.Break(s.Context(), h.Name, h.Owner, h.Token, now); !errors.Is(err, driver.ErrGone) {
				s.Errorf("a late Break: %v, want ErrGone", err)
			}
		}
		if err := l.Unlock(); err == nil {
			s.Error("Unlock of a lock that was freed: no error")
		}
		if got := s.holding(store, "k"); got.Revoked || got.Token != n.Token() {
			s.Errorf("the next holder was touched: %+v", got)
		}
		s.unlock(n)
	})
}

// A revoked hold can still be freed at once, and another token takes nothing.
func TestBreakTwice(t *testing.T) {
	everywhere(t, func(s *site) {
		a, store := s.open(), s.store()
		l := s.tellable(a, "k")
		h := s.holding(store, "k")
		for _, now := range []bool{false, true} {
			if err := store.Break(s.Context(), "k", h.Owner, h.Token-1, now); !errors.Is(err, driver.ErrGone) {
				s.Errorf("Break with another token: %v, want ErrGone", err)
			}
		}
		if h := s.holding(store, "k"); h.Revoked {
			s.Errorf("revoked by another token: %+v", h)
		}
		s.takes(store, h, false)
		s.takes(store, h, true)
		if left := s.pttl(s.key("k")); left != -2 {
			s.Errorf("the name is not free: its PTTL is %d", left)
		}
		s.ends(l, holdfast.ErrRevoked)
	})
}

// Whoever can publish can pretend that a lock was taken away. The holder asks.
func TestForgedPush(t *testing.T) {
	sharing(t, func(s *site) {
		link := redistest.NewLink(t, s.Addr())
		a, store := s.openAt(link.Addr()), s.store()
		l, other := s.tellable(a, "k"), s.lock(a, "other", long)
		link.Record()
		for _, text := range []string{"", "nothing", strings.Repeat("x", 1<<20), "k"} {
			if n := s.Do("PUBLISH", s.clientChannel("k"), text); n != int64(1) {
				s.Errorf("%v clients heard the push, want 1", n)
			}
		}
		link.WaitReply(t, s.owner("k"))
		if err := errors.Join(a.Ping(s.Context()), l.Check(), other.Check()); err != nil {
			s.Errorf("a forged push was believed: %v", err)
		}
		s.takes(store, s.holding(store, "k"), false)
		s.ends(l, holdfast.ErrRevoked)
		s.unlock(l)
		s.unlock(other)
	})
}

// A holder that asks changes nothing, also where somebody has taken the TTL from its
// key: for ever is less than any TTL to Redis.
func TestPushWithoutTTL(t *testing.T) {
	sharing(t, func(s *site) {
		link := redistest.NewLink(t, s.Addr())
		a := s.openAt(link.Addr())
		l := s.tellable(a, "k")
		s.Do("PERSIST", s.key("k"))
		link.Record()
		s.Do("PUBLISH", s.clientChannel("k"), "k")
		link.WaitReply(t, s.owner("k"))
		if left := s.pttl(s.key("k")); left != -1 {
			s.Errorf("the lock's PTTL is %d after its holder asked, was -1", left)
		}
		s.unlock(l)
	})
}

// A Java program's lock, entered twice, is taken away: its renewal finds no field
// of its own, so that the name frees at the TTL.
func TestBreakForeign(t *testing.T) {
	everywhere(t, func(s *site) {
		c, store := s.open(), s.store()
		s.put("k", java, limit)
		s.takes(store, s.holding(store, "k"), false)
		if got := s.owner("k"); got != "revoked:"+java {
			s.Errorf("the key holds %q", got)
		}
		if s.layout == redisstore.HashLayout {
			if renewed := s.Do("EVAL", redissonRenews, 1, s.key("k"), limit.Milliseconds(), java); renewed != int64(0) {
				s.Error("Redisson renews what was taken from it")
			}
		}
		if left := s.pttl(s.key("k")); left <= 0 || left > limit.Milliseconds() {
			s.Errorf("the TTL is %d ms, was %d", left, limit.Milliseconds())
		}
		if _, err := c.Mutex("k", nil).TryLock(s.Context()); !errors.Is(err, holdfast.ErrHeld) {
			s.Errorf("TryLock: %v, want ErrHeld", err)
		}
		s.Do("PEXPIRE", s.key("k"), 1) // which lets the time pass
		s.unlock(s.lock(c, "k", nil))

		s.put("k", java, limit)
		s.takes(store, s.holding(store, "k"), true)
		s.unlock(s.tryLock(c, "k"))
	})
}

// redissonRenews asks, as Redisson's watchdog does, whether the lock is still its
// thread's.
const redissonRenews = `
if redis.call('hexists', KEYS[1], ARGV[2]) == 1 then
  return redis.call('pexpire', KEYS[1], ARGV[1])
end
return 0`

// A name that rests is nobody's: only now frees it.
func TestBreakRest(t *testing.T) {
	everywhere(t, func(s *site) {
		a, b, store := s.open(), s.open(), s.store()
		s.unlock(s.lock(a, "k", &holdfast.MutexOptions{AtLeast: limit}))
		h := s.holding(store, "k")
		if !h.Resting {
			s.Errorf("it does not rest: %+v", h)
		}
		s.takes(store, h, false)
		if got := s.holding(store, "k"); !got.Resting || got.Revoked {
			s.Errorf("Break changed a name that rests: %+v", got)
		}
		s.takes(store, h, true)
		s.unlock(s.tryLock(b, "k"))
	})
}

// A holder without a TTL, such as SET NX alone leaves, can only be freed at once.
func TestBreakForever(t *testing.T) {
	t.Parallel()
	s := newSite(t, redistest.Shared(t), redisstore.StringLayout)
	c, store := s.open(), s.store()
	for name, owner := range map[string]string{"foreign": "somebody", "huge": strings.Repeat("\x00\xff", 1<<19), "ours": ours} {
		s.put(name, owner, 0)
		s.untouched(name, func() {
			h := s.holding(store, name)
			err := store.Break(s.Context(), name, h.Owner, h.Token, false)
			if !errors.Is(err, driver.ErrRefused) || !strings.Contains(err.Error(), "free it at once instead") {
				t.Errorf("Break of %s: %v, want ErrRefused and what to do", name, err)
			}
			if err := c.Revoke(s.Context(), s.holder(c, name), nil); !errors.Is(err, holdfast.ErrRefused) {
				t.Errorf("Revoke of %s: %v, want ErrRefused", name, err)
			}
		})
		if err := c.Revoke(s.Context(), s.holder(c, name), &holdfast.RevokeOptions{Now: true}); err != nil {
			t.Error(err)
		}
		s.unlock(s.tryLock(c, name))
	}
}

// A push that nobody could hear is made good when somebody can: the holder asks.
func TestBreakUnheardAtFirst(t *testing.T) {
	t.Parallel()
	t.Run("too young to be told", func(t *testing.T) {
		everywhere(t, func(s *site) {
			a, store := s.open(), s.store()
			s.lock(a, "older", long) // for which the client begins to listen
			<-time.After(100 * time.Millisecond)
			l := s.lock(a, "k", &holdfast.MutexOptions{TTL: long.TTL, NoRenew: true})
			s.takes(store, s.holding(store, "k"), false)
			s.ends(l, holdfast.ErrRevoked)
		})
	})
	t.Run("while disconnected", func(t *testing.T) {
		sharing(t, func(s *site) {
			link := redistest.NewLink(t, s.Addr())
			a, store := s.openAt(link.Addr()), s.store()
			l := s.tellable(a, "k")
			link.Refuse()
			link.Reset()
			testutil.Eventually(s, "unheard", func() bool { return s.Do("PUBSUB", "NUMSUB", s.clientChannel("k")).([]any)[1] == int64(0) })
			s.takes(store, s.holding(store, "k"), true)
			link.Accept()
			s.ends(l, holdfast.ErrLost)
		})
	})
}
