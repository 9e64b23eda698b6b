//go:build soak

package redisstore_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// The server's clock is set back, so that more is left of a lock than anybody asked for,
// and then set right, which ends the lock. Its holder learns that by the next renewal.
func TestClockSetRight(t *testing.T) {
	onEachLayout(t, clocked, func(s *site) {
		l := s.lock(s.open(), "k", &holdfast.MutexOptions{TTL: 6 * time.Second})
		s.subscribed(s.clientChannel("k")) // after which it looks once by itself
		s.Skew(-time.Hour)
		if err := l.Extend(s.Context(), 6*time.Second); err != nil {
			s.Fatal(err)
		}
		s.Skew(time.Hour + 10*time.Second)
		s.ends(l, holdfast.ErrLost)
	})
}

// A holder is notified of a revocation at any age of its hold, also around the time at
// which its client first subscribes.
func TestRevocationAtAnyAge(t *testing.T) {
	sharing(t, func(s *site) {
		store := s.store()
		for age := 100 * time.Millisecond; age < time.Second; age += 100 * time.Millisecond {
			l := s.lock(s.open(), "k", &holdfast.MutexOptions{TTL: time.Hour, NoRenew: true})
			time.Sleep(age)
			s.takes(store, s.holding(store, "k"), false)
			s.ends(l, holdfast.ErrRevoked)
			s.unlock(l)
		}
	})
}

// Where no push arrives a holder learns at its next renewal, or at its deadline
// if it makes none. Nobody enters before.
func TestBreakUnheard(t *testing.T) {
	t.Parallel()
	for _, noRenew := range []bool{false, true} {
		name, cause := "renewing", holdfast.ErrRevoked
		if noRenew {
			name, cause = "not renewing", holdfast.ErrLost
		}
		t.Run(name, func(t *testing.T) {
			sharing(t, func(s *site) {
				link := redistest.NewLink(t, s.Addr())
				link.DropRequests("subscribe")
				a, b, store := s.openAt(link.Addr()), s.open(), s.store()
				l := s.lock(a, "k", &holdfast.MutexOptions{TTL: 6 * time.Second, NoRenew: noRenew})
				s.takes(store, s.holding(store, "k"), false)
				deadline := l.Deadline()
				n := s.lock(b, "k", nil)
				if l.Context().Err() == nil {
					s.Error("the next one entered before the first had ended")
				}
				s.ends(l, cause)
				if time.Now().Before(deadline) {
					s.Error("the name was free before the first one's deadline, though it did not unlock")
				}
				s.unlock(n)
			})
		})
	}
}

// TestKilledHolder: after kill -9 of the holder the next one enters when its TTL
// is over: no earlier than the server said at the kill, and before its next idle poll.
func TestKilledHolder(t *testing.T) {
	const ttl = 3 * time.Second
	onEachLayout(t, redistest.Spec{}, func(s *site) {
		next := s.open()
		p := s.process(ttl)
		type entry struct {
			at  time.Time
			err error
		}
		entered := make(chan entry)
		go func() {
			_, err := next.Mutex("held", &holdfast.MutexOptions{TTL: ttl}).Lock(within(s))
			entered <- entry{wall(), err}
		}()
		s.subscribed(s.channel("held"))
		// Just after a renewal, so that none is under way at the kill.
		testutil.Eventually(s, "renewed", func() bool { return s.left("held") < ttl-ttl/4 })
		testutil.Eventually(s, "renewed", func() bool { return s.left("held") > ttl-ttl/8 })
		p.kill()
		before := wall()
		left := s.left("held")
		after := wall()
		e := <-entered
		if e.err != nil {
			s.Fatal(e.err)
		}
		if early := before.Add(left - time.Millisecond).Sub(e.at); early > 0 {
			s.Errorf("the next one entered %v before the TTL was over", early)
		}
		s.Logf("entered %v after the TTL was over", e.at.Sub(after.Add(left)))
	})
}

// wall is the time by the clock that servers count TTLs on. It is set right now and
// then, by some milliseconds, which the monotonic clock does not show.
func wall() time.Time { return time.Now().Round(0) }

// left is what is left of a lock's life.
func (s *site) left(name string) time.Duration {
	s.Helper()
	return time.Duration(s.pttl(s.key(name))) * time.Millisecond
}

// The server forgets a lock. Its holder learns by its next renewal, long before
// its deadline, and does not take it again.
func TestForgotten(t *testing.T) {
	for name, forget := range map[string]func(*site){
		"flushed": func(s *site) { s.Do("FLUSHALL") },
		"deleted": func(s *site) { s.Do("DEL", s.key("k")) },
		"evicted": (*site).fill,
	} {
		t.Run(name, func(t *testing.T) {
			spec := redistest.Spec{Args: words("--maxmemory 3mb --maxmemory-policy allkeys-lru")}
			onEachLayout(t, spec, func(s *site) {
				a, b := s.open(), s.open()
				o := &holdfast.MutexOptions{TTL: 6 * time.Second}
				l := s.lock(a, "k", o)
				forget(s)
				deadline := l.Deadline()
				s.ends(l, holdfast.ErrLost)
				if !time.Now().Before(deadline) {
					s.Errorf("the holder learned at its deadline only, %v late", time.Since(deadline))
				}
				if got := s.Do("EXISTS", s.key("k")); got != int64(0) {
					s.Error("the key is back")
				}
				if err := l.Unlock(); !errors.Is(err, holdfast.ErrLost) {
					s.Errorf("Unlock: %v, want ErrLost", err)
				}
				next := s.lock(b, "k", o)
				if next.Token() <= l.Token() {
					s.Errorf("token %d after %d", next.Token(), l.Token())
				}
				s.unlock(next)
			})
		})
	}
}

// fill makes the server evict the lock.
func (s *site) fill() {
	s.Helper()
	rdb := redis.NewClient(&redis.Options{Addr: s.Addr()})
	defer rdb.Close()
	filler := strings.Repeat("x", 1000)
	testutil.Eventually(s, "evicted", func() bool {
		pipe := rdb.Pipeline()
		for range 500 {
			pipe.Do(s.Context(), "EVAL", "return redis.call('SET', 'filler:' .. redis.call('INCR', 'fillers'), ARGV[1])", 0, filler)
		}
		_, _ = pipe.Exec(s.Context()) // it may be full for a moment
		return s.Do("EXISTS", s.key("k")) == int64(0)
	})
}

// Who waits for a lock that the server forgets gets it when its TTL is over, or at the
// next look: nobody tells of it.
func TestForgottenWhileWaiting(t *testing.T) {
	onEachLayout(t, redistest.Spec{}, func(s *site) {
		a, b := s.open(), s.open()
		l := s.lock(a, "k", &holdfast.MutexOptions{TTL: 5 * time.Second, NoRenew: true})
		granted := make(chan error, 1)
		go func() {
			l, err := b.Mutex("k", nil).Lock(s.Context())
			granted <- errors.Join(err, l.Unlock())
		}()
		s.subscribed(s.channel("k"))
		s.Do("FLUSHALL")
		select {
		case err := <-granted:
			if err != nil {
				s.Error(err)
			}
		case <-time.After(limit):
			s.Errorf("not granted within %v", limit)
		}
		s.ends(l, holdfast.ErrLost)
	})
}

// TestFaultTolerant: a holder keeps its lock, and goes on renewing it, although
// the server restarts and all connections break.
func TestFaultTolerant(t *testing.T) {
	onEachLayout(t, redistest.Spec{AOF: true}, func(s *site) {
		link := redistest.NewLink(s, s.Addr())
		holder, other := s.openAt(link.Addr()), s.open()
		lease := s.lock(holder, "name", &holdfast.MutexOptions{TTL: 6 * time.Second})
		for what, fault := range map[string]func(){"restart": s.Restart, "cut": link.Reset} {
			fault()
			for range 2 {
				due := lease.Deadline()
				testutil.Eventually(s, "renewed again and again after a "+what, func() bool { return lease.Deadline().After(due) })
			}
			if err := lease.Check(); err != nil {
				s.Fatalf("after a %s: %v", what, err)
			}
			if _, err := other.Mutex("name", nil).TryLock(s.Context()); !errors.Is(err, holdfast.ErrHeld) {
				s.Fatalf("after a %s another client was told %v, want %v", what, err, holdfast.ErrHeld)
			}
		}
		s.unlock(lease)
		s.unlock(s.lock(other, "name", nil))
	})
}

// TestDoesNotLapseWhileWorking: a lock is kept for several TTLs by nothing but
// its renewal, while others try for it all the time.
func TestDoesNotLapseWhileWorking(t *testing.T) {
	everywhere(t, func(s *site) {
		const ttl = 4 * time.Second
		holder, other := s.open(), s.open()
		lease := s.lock(holder, "name", &holdfast.MutexOptions{TTL: ttl})
		for end := time.Now().Add(5 * ttl / 2); time.Now().Before(end); time.Sleep(time.Millisecond) {
			if _, err := other.Mutex("name", nil).TryLock(s.Context()); !errors.Is(err, holdfast.ErrHeld) {
				s.Fatalf("another client was told %v, want %v", err, holdfast.ErrHeld)
			}
		}
		if err := lease.Check(); err != nil {
			s.Error(err)
		}
		s.unlock(lease)
		s.unlock(s.lock(other, "name", nil))
	})
}
