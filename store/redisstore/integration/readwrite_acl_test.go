package integration

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// newACLEnv returns an environment with the prefix of the documented ACL rules.
func newACLEnv(t *testing.T) *testEnv {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	e.prefix = "app:"
	return e
}

// openAs opens a client whose user has the given permissions.
func (e *testEnv) openAs(perms []string) *holdfast.Client {
	user, _ := newUser(e, e.Server, perms)
	return openURL(e.T, e.url(user+":PASSWORD@"+e.Addr()))
}

func (e *testEnv) checkNothingDenied() {
	e.Helper()
	if log := e.Do("ACL", "LOG").([]any); len(log) > 0 {
		e.Errorf("missing permissions: %v", log)
	}
}

// The mutex's rule, which is that of v0.1.0, denies Redisson's timeout keys. Redisson's
// readers would then delete the hash, so they must be kept out.
func TestReadWriteLocksWithMutexPermissions(t *testing.T) {
	e := newACLEnv(t)
	a, b := e.openAs(hashProfile.permissions(t)), e.openAs(hashProfile.permissions(t))
	unrestricted := openURL(t, e.url(e.Addr()))
	checkMixedUse(t, a, b, unrestricted)

	checkExcludesRedisson := func(name string) {
		t.Helper()
		if mode := e.Do("HGET", e.key(name), "mode"); mode != "write" {
			t.Errorf("%s has mode %q, which admits Redisson's readers", name, mode)
		}
		e.checkHeldAs("read")(b.Mutex(name, nil).TryLock(t.Context()))
	}
	first := e.rlock(unrestricted, "mixed", longRWTTL)
	second := e.rlock(a, "mixed", longRWTTL)
	e.rlock(unrestricted, "mixed", longRWTTL)
	e.noError(nil, second.Extend(t.Context(), time.Hour))
	e.unlock(first)
	checkExcludesRedisson("mixed")
	e.noError(nil, e.wlock(a, "downgraded", longRWTTL).Downgrade(t.Context()))
	checkExcludesRedisson("downgraded")
	e.noError(nil, b.Revoke(t.Context(), e.holder(b, "downgraded"), &holdfast.RevokeOptions{Now: true}))
	if redistest.AtLeast(7) {
		e.checkNothingDenied()
	}

	e.putRedissonReader("shared", redissonOwner, time.Hour)
	e.checkUnchanged("shared", func() {
		if _, err := a.RWMutex("shared", nil).RLock(waitContext(t)); !errors.Is(err, holdfast.ErrRefused) || !strings.Contains(err.Error(), "{app:shared}:*:rwlock_timeout") {
			t.Errorf("RLock beside Redisson: %v, want ErrRefused with the keys", err)
		}
	})
	done := async(func() error { return a.RWMutex("shared", nil).Do(waitContext(t), noop) })
	e.waitForTickets(a, "shared", 1)
	e.Do("DEL", e.key("shared"))
	e.noError(nil, <-done)
}

func TestPermissionsForRedissonReaders(t *testing.T) {
	e := newACLEnv(t)
	c := e.openAs(append(hashProfile.permissions(t), redistest.Permissions(t, redisPage, "redisson readers")...))
	for _, name := range []string{"k", "{tag}k"} {
		channel := "redisson_rwlock:" + e.key(name)
		timeout := e.key(name) + ":" + redissonOwner + ":rwlock_timeout:1"
		if name == "k" {
			channel, timeout = e.rwChannel(name), e.timeoutKey(name, redissonOwner)
		}
		e.Do("HSET", e.key(name), "mode", "read", redissonOwner, "1")
		e.Do("SET", timeout, "1", "EX", 3600)
		e.Do("EXPIRE", e.key(name), 3600)
		reader := e.rlock(c, name, nil)
		e.noError(nil, reader.Extend(t.Context(), time.Minute))
		done := async(func() error { return c.RWMutex(name, nil).Do(waitContext(t), noop) })
		e.waitSubscribed(channel)
		e.Do("DEL", timeout)
		e.unlock(reader)
		e.noError(nil, <-done)
	}
	e.checkNothingDenied()
}

// Without sorted sets, a request that would have to wait is refused, and none passes a ticket.
func TestReadWriteLocksWithoutQueue(t *testing.T) {
	e := newACLEnv(t)
	without := func(perm string) *holdfast.Client {
		return e.openAs(slices.DeleteFunc(hashProfile.permissions(t), func(p string) bool { return p == perm }))
	}
	for _, perm := range []string{"+zadd", "+zrange", "+zrem", "+del"} {
		c := without(perm)
		long, short := e.rlock(c, perm, &holdfast.RWMutexOptions{TTL: time.Hour}), e.rlock(c, perm, longRWTTL)
		e.unlock(e.rlock(c, perm, longRWTTL))
		e.checkTTL(e.key(perm), time.Hour)
		e.unlock(long)
		e.checkTTL(e.key(perm), longRWTTL.TTL)
		e.unlock(short)
		e.unlock(e.wlock(c, perm, nil))
	}

	c := e.open()
	reader := e.rlock(c, "k", longRWTTL)
	if _, err := without("+zadd").RWMutex("k", nil).Lock(waitContext(t)); !errors.Is(err, holdfast.ErrRefused) || !strings.Contains(err.Error(), "needs ZADD") {
		t.Errorf("Lock without ZADD: %v, want ErrRefused with a remedy", err)
	}
	done := async(func() error { return c.RWMutex("k", nil).Do(waitContext(t), noop) })
	e.waitForTickets(c, "k", 1)
	if _, err := without("+zrange").RWMutex("k", nil).TryRLock(t.Context()); !errors.Is(err, holdfast.ErrRefused) {
		t.Errorf("TryRLock behind a writer, without ZRANGE: %v, want ErrRefused", err)
	}
	e.unlock(reader)
	e.noError(nil, <-done)
}
