package integration

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

func evicting(policy string) redistest.Spec {
	return redistest.Spec{Args: []string{"--maxmemory", "100mb", "--maxmemory-policy", policy}}
}

// evict deletes keys in a way that clients cannot tell from an eviction.
func (e *testEnv) evict(keys ...any) {
	e.Do(append([]any{"DEL"}, keys...)...)
	e.Do("ACL", "SETUSER", "default", "-info") // Scripts then cannot see that evicted_keys is 0.
}

func (e *testEnv) keysLike(pattern string) []any { return e.Do("KEYS", pattern).([]any) }

// shadowLeft returns the time until the shadow of a value can be swept, or 0 if there is none.
func (e *testEnv) shadowLeft(name string) time.Duration {
	const read = `local score = redis.call('ZSCORE', KEYS[1], ARGV[1]) return score and score / 1000 or 0`
	ms := e.Do("EVAL", read, 1, e.prefix+"{hf:shadows}", e.valueKey(name)+":shadow").(int64)
	return max(time.Until(time.UnixMilli(ms)), 0)
}

// fillWith runs a script for 1,000 names, and then leaves the server no memory. It can use prefix and stem.
func (e *testEnv) fillWith(script string) {
	e.Helper()
	e.Do("EVAL", "for i = 1, 1000 do local prefix, stem = ARGV[1], ARGV[1] .. '{' .. ARGV[1] .. i .. '}:hf:' "+script+" end", 0, e.prefix)
	e.Do("CONFIG", "SET", "maxmemory", "1")
	if _, err := e.TryDo("SET", "cache", "entry"); !strings.HasPrefix(fmt.Sprint(err), "OOM") {
		e.Fatalf("SET: %v, want OOM", err)
	}
}

// expiredShadow is a script for fillWith.
const expiredShadow = `redis.call('ZADD', stem .. 'value:shadow', 1, 'value') redis.call('ZADD', prefix .. '{hf:shadows}', 1, stem .. 'value:shadow')`

func (e *testEnv) checkLocksSweepAllShadows() {
	e.Helper()
	c := e.open()
	for i := range 5 {
		l, _ := c.Mutex(fmt.Sprint("k", i), nil).TryLock(e.Context())
		_ = l.Unlock() // The server is still full, and so has evicted the lock.
	}
	if keys := e.keysLike("*:value:shadow"); len(keys) > 0 {
		e.Errorf("%d expired shadows are left", len(keys))
	}
}

func TestFullServerSweepsExpiredShadows(t *testing.T) {
	onNewServer(t, evicting("volatile-lru"), func(e *testEnv) {
		e.fillWith(expiredShadow)
		e.checkLocksSweepAllShadows()
	})
}

// A new master grants nothing, and so sweeps nothing, until it has stored its epoch.
func TestFullServerSweepsAfterAFailover(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{Replicas: 1, Args: evicting("volatile-lru").Args})
	e := newEnv(t, g.Servers[1], redisstore.HashLayout)
	e.Do("REPLICAOF", "NO", "ONE")
	e.fillWith(expiredShadow)
	e.checkLocksSweepAllShadows()
}

func TestFullServerLetsOldStampsOfLatchesGo(t *testing.T) {
	t.Parallel()
	e := newEvictingEnv(t)
	e.fillWith(`redis.call('SET', stem .. 'stamps', 'open 1') redis.call('ZADD', prefix .. '{hf:stamps}', 1, stem .. 'stamps')`)
	if _, err := e.open().Latch("k", &holdfast.LatchOptions{Patience: time.Second}).Set(t.Context(), 1); err == nil {
		t.Error("the full server has set a latch")
	}
	testutil.Eventually(t, "some stamps are evicted", func() bool { return len(e.keysLike("*:hf:stamps")) < 1000 })
}

func TestShadowOfAMinimumHoldIsSweptAtItsEnd(t *testing.T) {
	t.Parallel()
	e := newEvictingEnv(t)
	c := e.open()
	e.unlock(e.lock(c, "rests", &holdfast.MutexOptions{TTL: time.Hour, AtLeast: time.Second}))
	testutil.Eventually(t, "no shadow is left", func() bool {
		e.unlock(e.lock(c, "other", nil))
		return len(e.keysLike("*shadow*")) == 0
	})
}

func TestEndedElectionLeavesNoShadow(t *testing.T) {
	t.Parallel()
	e := newEvictingEnv(t)
	election := e.open().Election("k", nil)
	l, err := election.Campaign(t.Context(), "here")
	e.noError(nil, err)
	e.evict(e.valueKey("k"))
	if leader, err := election.Leader(t.Context()); leader.Value != "here" {
		t.Errorf("Leader = %+v, %v; want the evicted value", leader, err)
	}
	if left := e.shadowLeft("k"); left > time.Minute {
		t.Errorf("a crash of the leader would leave a shadow for %v", left)
	}
	e.unlock(l)
	testutil.Eventually(t, "the end is recorded", func() bool { return e.pttl(e.valueKey("k")) > 0 })
	if _, err := election.Leader(t.Context()); !errors.Is(err, holdfast.ErrNotHeld) { // A read must not add a shadow.
		t.Errorf("Leader: %v, want ErrNotHeld", err)
	}
	if keys := e.keysLike("*shadow*"); len(keys) > 0 {
		t.Errorf("the election has left %v", keys)
	}
}

func TestRecordOfWaitsGetsNoShadow(t *testing.T) {
	t.Parallel()
	e := newEvictingEnv(t)
	c := e.open()
	e.lock(e.open(), "second", longTTL)
	ctx, cancel := context.WithCancel(t.Context())
	done := async(func() error {
		return c.Mutex("first", nil).Do(ctx, func(ctx context.Context, _ *holdfast.Lease) error {
			return c.Mutex("second", nil).Do(ctx, noop)
		})
	})
	testutil.Eventually(t, "the wait is recorded", func() bool { return len(e.keysLike("*waits*:value")) > 0 })
	if keys := e.keysLike("*:value:shadow"); len(keys) > 0 {
		t.Errorf("the shadows are %v, want none", keys)
	}
	cancel()
	_ = testutil.Receive(t, "the waiter's result", done) // it was canceled
}

func TestShadowOfARunLastsAsLongAsItCanPreventAnother(t *testing.T) {
	t.Parallel()
	e := newEvictingEnv(t)
	now, c := time.Now().Truncate(time.Second), e.open()
	for job, want := range map[*holdfast.Once]time.Duration{
		c.Once("period", time.Hour, nil):                                          time.Hour,
		c.OnceAt("tick", holdfast.Tick{Time: now, Next: now.Add(time.Hour)}, nil): time.Hour + 90*24*time.Hour,
	} {
		e.noError(job.Do(t.Context(), noop))
		e.evict(e.valueKey(job.Name()))
		if ran, err := job.Do(t.Context(), noop); ran || err != nil {
			t.Errorf("%s: Do = %v, %v; want a skip", job.Name(), ran, err)
		}
		if left := e.shadowLeft(job.Name()); left.Round(time.Minute) != want {
			t.Errorf("%s: the shadow lasts %v, want %v", job.Name(), left, want)
		}
	}
}

// Clients of v0.10.0 give a shadow the whole TTL of its value, and earlier ones write none.
func TestReadFitsTheShadowOfAnOlderClient(t *testing.T) {
	t.Parallel()
	e := newEvictingEnv(t)
	const ttl, age = 169 * time.Hour, 10 * time.Minute
	value := fmt.Sprintf(`%019d %d {"kind":"once","token":1,"period_ns":%d,"outcome":"succeeded","took_ns":%d}`, 1, ttl.Milliseconds(), time.Hour, 20*time.Minute)
	expiry := time.Now().Add(ttl - age).UnixMicro()
	e.Do("SET", e.valueKey("unshadowed"), value, "PX", (ttl - age).Milliseconds())
	e.Do("ZADD", e.valueKey("evicted")+":shadow", expiry, value)
	e.Do("ZADD", e.prefix+"{hf:shadows}", expiry, e.valueKey("evicted")+":shadow")
	store := e.newStore()
	for _, name := range []string{"unshadowed", "evicted", "unshadowed", "evicted"} {
		if v, err := store.Get(t.Context(), name); v.Version != 1 || v.Age.Round(time.Minute) != age {
			t.Errorf("%s: Get = %+v, %v; want an age of %v", name, v, err, age)
		}
		if left := e.shadowLeft(name); left.Round(time.Minute) != 30*time.Minute {
			t.Errorf("%s: the shadow lasts %v, want the rest of the period", name, left)
		}
		e.evict(e.valueKey(name))
	}
}
