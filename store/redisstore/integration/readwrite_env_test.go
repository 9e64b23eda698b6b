package integration

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// withRWLocks runs f in the hash layout, on the shared server and on the shared cluster.
func withRWLocks(t *testing.T, f func(*testEnv)) {
	t.Parallel()
	t.Run("server", func(t *testing.T) {
		t.Parallel()
		f(newEnv(t, redistest.Shared(t), redisstore.HashLayout))
	})
	t.Run("cluster", func(t *testing.T) {
		t.Parallel()
		c := redistest.SharedCluster(t)
		e := newEnv(t, c.Nodes[0], redisstore.HashLayout)
		e.clustered, e.prefix = true, "{"+e.prefix+"}:"
		e.Server = c.Master(e.prefix)
		f(e)
	})
}

var longRWTTL = &holdfast.RWMutexOptions{TTL: longTTL.TTL}

func (e *testEnv) rlock(c *holdfast.Client, name string, o *holdfast.RWMutexOptions) *holdfast.Lease {
	e.Helper()
	l, err := c.RWMutex(name, o).RLock(waitContext(e))
	if err != nil {
		e.Fatal(err)
	}
	return l
}

func (e *testEnv) wlock(c *holdfast.Client, name string, o *holdfast.RWMutexOptions) *holdfast.Lease {
	e.Helper()
	l, err := c.RWMutex(name, o).Lock(waitContext(e))
	if err != nil {
		e.Fatal(err)
	}
	return l
}

// checkHeldAs checks that an attempt has found the lock held in the given way.
func (e *testEnv) checkHeldAs(kind string) func(*holdfast.Lease, error) {
	return func(_ *holdfast.Lease, err error) {
		e.Helper()
		if held, ok := errors.AsType[*holdfast.HeldError](err); !ok || held.Kind != kind {
			e.Errorf("got %v, want a lock that is held as %s", err, kind)
		}
	}
}

// waitForTickets waits until a lock's queue has n tickets.
func (e *testEnv) waitForTickets(c *holdfast.Client, name string, n int) {
	e.Helper()
	testutil.Eventually(e, "the waiters have queued", func() bool {
		ws, err := c.Waiters(e.Context(), name)
		return err == nil && len(ws) == n
	})
}

// redissonTag returns a lock's key as it appears in Redisson's other names.
func (e *testEnv) redissonTag(name string) string {
	if e.hasHashTag() {
		return e.key(name)
	}
	return "{" + e.key(name) + "}"
}

func (e *testEnv) timeoutKey(name, owner string) string {
	return e.redissonTag(name) + ":" + owner + ":rwlock_timeout:1"
}

func (e *testEnv) rwChannel(name string) string { return "redisson_rwlock:" + e.redissonTag(name) }

// publishRW publishes a message as Redisson's read-write lock does.
func (e *testEnv) publishRW(name, message string) {
	if e.clustered && redistest.AtLeast(7, 0) {
		e.Do("SPUBLISH", e.rwChannel(name), message)
	} else {
		e.Do("PUBLISH", e.rwChannel(name), message)
	}
}

// putRedissonReader adds a reader as Redisson does.
func (e *testEnv) putRedissonReader(name, owner string, ttl time.Duration) {
	e.Do("HSET", e.key(name), "mode", "read", owner, "1")
	e.Do("SET", e.timeoutKey(name, owner), "1", "PX", ttl.Milliseconds())
	e.Do("PEXPIRE", e.key(name), max(e.pttl(e.key(name)), ttl.Milliseconds()))
}

// rwFields returns the sorted fields of a read-write lock, without its mode.
func (e *testEnv) rwFields(name string) (fields []string) {
	for _, f := range e.Do("HKEYS", e.key(name)).([]any) {
		if f != "mode" {
			fields = append(fields, f.(string))
		}
	}
	slices.Sort(fields)
	return fields
}

// checkTTL checks that a key expires in want, less the time that a test may take.
func (e *testEnv) checkTTL(key string, want time.Duration) {
	e.Helper()
	if got := time.Duration(e.pttl(key)) * time.Millisecond; got > want+time.Second || got < max(want-2*waitTimeout, 0) {
		e.Errorf("%s expires in %v, want about %v", key, got, want)
	}
}

// checkNoLockKeys checks that only the keys that outlast all locks remain.
func (e *testEnv) checkNoLockKeys() {
	e.Helper()
	for _, key := range e.Do("KEYS", "*"+e.prefix+"*").([]any) {
		if key := key.(string); !strings.Contains(key, "{hf:") && !strings.HasSuffix(key, ":hf:token") {
			e.Errorf("key %s remains", key)
		}
	}
}
