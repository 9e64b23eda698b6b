package integration

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// These tests write Redisson's keys themselves. Those in interop run Redisson.

// TestRedissonReadWriteLock checks that Redisson's read-write lock counts as held, and that
// its message wakes every kind of waiter.
func TestRedissonReadWriteLock(t *testing.T) {
	withRWLocks(t, func(e *testEnv) {
		c, store := e.open(), e.newStore()
		for mode, field := range map[string]string{"read": redissonOwner, "write": redissonOwner + ":write"} {
			hold := func() {
				e.Do("HSET", e.key(mode), "mode", mode, field, "2")
				e.Do("EXPIRE", e.key(mode), 3600)
			}
			hold()
			e.checkUnchanged(mode, func() {
				var held *holdfast.HeldError
				_, err := c.Mutex(mode, nil).TryLock(e.Context())
				if !errors.As(err, &held) || held.Kind != mode || held.Owner != redissonOwner[:8] || time.Until(held.Until) < time.Minute {
					e.Errorf("TryLock: %v (%+v)", err, held)
				}
				e.checkHeldAs(mode)(c.RWMutex(mode, nil).TryLock(e.Context()))
				if h := e.inspect(store, mode); h.Kind.String() != mode || h.Owner != redissonOwner || !h.Foreign {
					e.Errorf("Inspect: %+v", h)
				}
			})
			waiters := []func() error{
				func() error { return c.Mutex(mode, nil).Do(waitContext(e), noop) },
				func() error { return c.RWMutex(mode, nil).Do(waitContext(e), noop) },
			}
			if mode == "write" {
				waiters = append(waiters, func() error { return c.RWMutex(mode, nil).RDo(waitContext(e), noop) })
			}
			for _, wait := range waiters {
				hold()
				done := async(wait)
				e.waitForTickets(c, mode, 1)
				e.waitSubscribed(e.rwChannel(mode))
				e.Do("DEL", e.key(mode))
				e.publishRW(mode, "0")
				e.noError(nil, <-done)
			}
		}
	})
}

// Redisson does not publish a downgrade.
func TestRedissonDowngrade(t *testing.T) {
	withRWLocks(t, func(e *testEnv) {
		c := e.open()
		e.Do("HSET", e.key("k"), "mode", "write", redissonOwner+":write", "1", redissonOwner, "1")
		e.Do("EXPIRE", e.key("k"), 3600)
		e.Do("SET", e.timeoutKey("k", redissonOwner), "1", "EX", 3600)
		var readers []<-chan error
		for range 3 {
			readers = append(readers, async(func() error { return c.RWMutex("k", nil).RDo(waitContext(e), noop) }))
		}
		e.waitForTickets(c, "k", 3)
		e.Do("EVAL", "redis.call('HDEL', KEYS[1], ARGV[1]) return redis.call('HSET', KEYS[1], 'mode', 'read')", 1, e.key("k"), redissonOwner+":write")
		for _, done := range readers {
			e.noError(nil, <-done)
		}
		e.checkTTL(e.key("k"), time.Hour)
	})
}

// The hash expires with the last reader of either library, and each timeout key with its own.
func TestReadersBesideRedisson(t *testing.T) {
	withRWLocks(t, func(e *testEnv) {
		c := e.open()
		short := e.rlock(c, "k", longRWTTL)
		own := e.rwFields("k")[0]
		long := e.rlock(c, "k", &holdfast.RWMutexOptions{TTL: time.Hour})
		e.putRedissonReader("k", redissonOwner, 20*time.Minute)
		e.checkTTL(e.key("k"), time.Hour)
		e.unlock(long)
		e.checkTTL(e.key("k"), 20*time.Minute)
		e.checkTTL(e.timeoutKey("k", own), 10*time.Minute)

		e.Do("PEXPIRE", e.key("k"), 120000) // as Redisson's renewals do
		e.Do("DEL", e.timeoutKey("k", own))
		e.noError(nil, short.Extend(e.Context(), 30*time.Minute))
		const extended = 31*time.Minute + 30*time.Second // with the safety margin
		e.checkTTL(e.key("k"), extended)
		e.checkTTL(e.timeoutKey("k", own), extended)
		e.checkTTL(e.timeoutKey("k", redissonOwner), 20*time.Minute)

		e.unlock(short)
		e.checkTTL(e.key("k"), 20*time.Minute)
		last := e.rlock(c, "k", nil)
		e.Do("DEL", e.timeoutKey("k", redissonOwner)) // it expires
		e.unlock(last)
		e.checkNoLockKeys()
	})
}

// After Redisson's forceUnlock, the index has readers that the next hash does not have.
func TestIndexOfDeletedLock(t *testing.T) {
	withRWLocks(t, func(e *testEnv) {
		c := e.open()
		first, second := e.rlock(c, "k", longRWTTL), e.rlock(c, "k", longRWTTL)
		e.Do("DEL", e.key("k"))
		e.putRedissonReader("k", redissonOwner, time.Hour)
		e.putRedissonReader("k", redissonOwner+"1", time.Hour)
		e.unlock(e.rlock(c, "k", nil))
		e.checkTTL(e.key("k"), time.Hour)
		if err := first.Extend(e.Context(), time.Hour); !errors.Is(err, holdfast.ErrLost) {
			e.Errorf("Extend: %v, want ErrLost", err)
		}
		if err := second.Unlock(); !errors.Is(err, holdfast.ErrLost) {
			e.Errorf("Unlock: %v, want ErrLost", err)
		}
		if got := e.rwFields("k"); !slices.Equal(got, []string{redissonOwner, redissonOwner + "1"}) {
			e.Errorf("the readers are %q, want Redisson's two", got)
		}
	})
}

// Redisson before 4.4 renews the timeout keys of all readers, including dead ones.
func TestExpiredReaderRenewedByRedisson(t *testing.T) {
	withRWLocks(t, func(e *testEnv) {
		c := e.open()
		dead := e.rlock(c, "k", longRWTTL)
		e.Do("DEL", e.slotPrefix("k")+":hf:hold:"+e.rwFields("k")[0]) // it expires
		if err := dead.Extend(e.Context(), time.Hour); !errors.Is(err, holdfast.ErrLost) {
			e.Errorf("Extend: %v, want ErrLost", err)
		}
		e.noError(nil, c.RWMutex("k", nil).TryDo(e.Context(), noop))
	})
}

// A revoked reader may still be reading, so Redisson must still find its field and key.
func TestRevokedReadersKeepTimeoutKeys(t *testing.T) {
	withRWLocks(t, func(e *testEnv) {
		c, store := e.open(), e.newStore()
		e.rlock(c, "k", longRWTTL)
		own := e.rwFields("k")[0]
		e.putRedissonReader("k", redissonOwner, 20*time.Minute)
		holdings, err := store.Inspect(e.Context(), "k")
		if err != nil || len(holdings) != 2 {
			e.Fatalf("Inspect = %v, %v; want two holds", holdings, err)
		}
		for _, h := range holdings {
			e.revoke(store, h, false)
		}
		if got := e.rwFields("k"); !slices.Equal(got, []string{own, "revoked:" + redissonOwner}) {
			e.Errorf("the fields are %q", got)
		}
		e.checkTTL(e.timeoutKey("k", own), 10*time.Minute)
		e.checkTTL(e.timeoutKey("k", "revoked:"+redissonOwner), 20*time.Minute)
		holdings, _ = store.Inspect(e.Context(), "k")
		for _, h := range holdings {
			if !h.Revoked {
				e.Errorf("%+v is not revoked", h)
			}
			e.checkHeldAs("read")(c.Mutex("k", nil).TryLock(e.Context()))
			e.revoke(store, h, true)
		}
		e.unlock(e.tryLock(c, "k"))
	})
}

func TestMessagesForRedisson(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Shared(t), redisstore.HashLayout)
	rdb := redis.NewClient(&redis.Options{Addr: e.Addr(), ReadTimeout: waitTimeout})
	defer rdb.Close()
	sub := rdb.Subscribe(t.Context(), e.rwChannel("k"))
	defer sub.Close()
	e.waitSubscribed(e.rwChannel("k"))

	c := e.open()
	e.unlock(e.wlock(c, "k", nil))
	writer := e.wlock(c, "k", nil)
	e.noError(nil, writer.Downgrade(t.Context()))
	if mode := e.Do("HGET", e.key("k"), "mode"); mode != "read" {
		t.Errorf("the mode after a downgrade is %q", mode)
	}
	e.checkTTL(e.timeoutKey("k", e.rwFields("k")[0]), 30*time.Second)
	reader := e.rlock(c, "k", nil)
	e.unlock(writer)
	e.unlock(reader)
	e.unlock(e.rlock(c, "k", nil))
	e.publishRW("k", "end")
	for _, want := range []string{"1", "1", "0", "0", "end"} {
		if m := testutil.Receive(t, "a message", sub.Channel()); m.Payload != want {
			t.Fatalf("got message %q, want %q", m.Payload, want)
		}
	}
}
