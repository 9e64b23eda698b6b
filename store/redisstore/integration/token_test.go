package integration

import (
	"errors"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// TestTokensWhenClockSteps checks that, while the counter exists, tokens increase when
// the server's clock steps back or forward.
func TestTokensWhenClockSteps(t *testing.T) {
	onNewServer(t, adjustableClock, func(e *testEnv) { e.checkClockSteps("tokens=own") })
}

func TestRedissonTokensWhenClockSteps(t *testing.T) {
	t.Parallel()
	newEnv(t, redistest.Start(t, adjustableClock), redisstore.HashLayout).checkClockSteps("tokens=redisson")
}

func (e *testEnv) checkClockSteps(tokens string) {
	e.Helper()
	a := e.open(tokens)
	seen := []int64{e.nextToken(a, "k")}
	for _, step := range []time.Duration{-time.Hour, time.Hour, time.Hour} {
		e.Skew(step)
		seen = append(seen, e.nextToken(e.open(tokens), "k"), e.nextToken(a, "k"))
	}
	e.checkIncreasing(seen...)
}

// TestTokensAfterLossAndClockStep flushes the data and sets the clock back. An existing
// client continues from the highest token that it has seen. A new client gets smaller
// tokens, which the store declares as a weakness.
func TestTokensAfterLossAndClockStep(t *testing.T) {
	onNewServer(t, adjustableClock, func(e *testEnv) {
		a := e.open()
		first, other := e.nextToken(a, "k"), e.nextToken(a, "other")
		e.Do("FLUSHALL")
		e.Skew(-time.Hour)
		b := e.open()
		if got := e.nextToken(b, "k"); got >= first {
			e.Errorf("token = %d, want less than %d, as the documented weakness predicts", got, first)
		}
		e.checkWeakness(driver.TokenNeedsClock)
		e.checkIncreasing(first, e.nextToken(a, "k"), e.nextToken(b, "k"))
		e.checkIncreasing(other, e.nextToken(a, "other"), e.nextToken(b, "other"))
	})
}

// TestRedissonCounterLost deletes Redisson's token counter. Holdfast's tokens continue from
// the server's clock, and so does the counter. If Redisson grants first, its tokens restart
// at 1, which the store declares as a weakness.
func TestRedissonCounterLost(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Shared(t), redisstore.HashLayout)
	c, counter := e.open("tokens=redisson"), e.redissonCounterKey("k")
	first := e.nextToken(c, "k")
	e.Do("DEL", counter)
	e.checkIncreasing(first, e.nextToken(c, "k"), e.nextToken(c, "k"))
	if left := e.pttl(counter); left != -1 {
		t.Errorf("PTTL of the counter = %d, want -1", left)
	}
	redissonToken := func() int64 { return e.Do("INCR", counter).(int64) }
	last := redissonToken()
	e.Do("DEL", counter)
	e.checkIncreasing(redissonToken(), last, e.nextToken(e.open("tokens=redisson"), "k"), redissonToken())
	e.checkWeakness(driver.TokensRestart)
}

// checkWeakness checks that the store's profile declares w.
func (e *testEnv) checkWeakness(w driver.Weakness) {
	e.Helper()
	o := redisstore.Options{Layout: e.layout}
	if w == driver.TokensRestart {
		o.Tokens = redisstore.RedissonTokens
	}
	store, err := redisstore.NewStore(redis.NewClient(&redis.Options{Addr: e.Addr()}), &o)
	if err != nil || !store.Profile().Has(w) {
		e.Errorf("the store does not declare the weakness %q: %v", w, err)
	}
}

// TestCounterTTL checks that a token counter expires token_ttl after the latest grant,
// or never if token_ttl is 0.
func TestCounterTTL(t *testing.T) {
	onServerAndCluster(t, func(e *testEnv) {
		for param, want := range map[string]time.Duration{"token_ttl=24h": 24 * time.Hour, "token_ttl=1m": time.Minute, "token_ttl=0": -1} {
			c := e.open(param)
			for range 3 {
				e.nextToken(c, param)
				left := e.pttl(e.counterKey(param))
				if want < 0 && left != -1 || want > 0 && (left <= want.Milliseconds()-waitTimeout.Milliseconds() || left > want.Milliseconds()) {
					e.Errorf("%s: the PTTL of the counter is %d", param, left)
				}
			}
		}
	})
}

// TestCounterExpiresWhileHeld checks that a hold that outlives its token counter can be
// inspected, renewed, revoked and released, and that tokens still increase.
func TestCounterExpiresWhileHeld(t *testing.T) {
	onNewServer(t, adjustableClock, func(e *testEnv) {
		a, b := e.open("token_ttl=1m"), e.open("token_ttl=1m")
		hour := &holdfast.MutexOptions{TTL: time.Hour}
		kept, revoked := e.lock(a, "kept", hour), e.lock(a, "revoked", hour)
		seen, store := e.inspect(e.newStore(), "revoked"), e.newStore()
		e.Skew(2 * time.Minute)
		for _, name := range []string{"kept", "revoked"} {
			if left := e.pttl(e.counterKey(name)); left != -2 {
				e.Errorf("the counter has not expired: PTTL = %d", left)
			}
		}
		if h := e.holder(b, "kept"); h.Fingerprint != kept.Fingerprint() {
			e.Errorf("Holder: %+v", h)
		}
		e.revoke(store, seen, false) // uses the token from before the counter expired
		if h := e.holder(b, "revoked"); !h.Revoked {
			e.Errorf("not revoked: %+v", h)
		}
		if err := kept.Extend(e.Context(), 2*time.Hour); err != nil {
			e.Error(err)
		}
		if err := errors.Join(storetest.Unlock(kept), storetest.Unlock(revoked)); err != nil {
			e.Error(err)
		}
		e.checkIncreasing(max(kept.Token(), revoked.Token()), e.nextToken(b, "kept"))
		e.checkIncreasing(max(kept.Token(), revoked.Token()), e.nextToken(b, "revoked"))
	})
}

// redissonCounterKey returns the key of the token counter of Redisson's fenced lock.
func (e *testEnv) redissonCounterKey(name string) string {
	return "redisson_lock_token:{" + e.key(name) + "}"
}
