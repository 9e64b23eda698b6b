package redisstore_test

import (
	"errors"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// token takes a lock, gives it back, and returns its token.
func (s *site) token(c *holdfast.Client, name string) int64 {
	s.Helper()
	l := s.lock(c, name, nil)
	s.unlock(l)
	return l.Token()
}

// grows checks that tokens are in order.
func (s *site) grows(tokens ...int64) {
	s.Helper()
	for i := range tokens[1:] {
		if tokens[i+1] <= tokens[i] {
			s.Errorf("the tokens are %d, want them to grow", tokens)
		}
	}
}

var clocked = redistest.Spec{Clock: true}

// The server's clock steps back by an hour, and forward again. Tokens grow while
// their counter is there.
func TestTokensWhenClockSteps(t *testing.T) {
	onEachLayout(t, clocked, func(s *site) { s.step("tokens=own") })
}

func TestRedissonTokensWhenClockSteps(t *testing.T) {
	t.Parallel()
	newSite(t, redistest.Start(t, clocked), redisstore.HashLayout).step("tokens=redisson")
}

func (s *site) step(tokens string) {
	s.Helper()
	a := s.open(tokens)
	seen := []int64{s.token(a, "k")}
	for _, step := range []time.Duration{-time.Hour, time.Hour, time.Hour} {
		s.Skew(step)
		seen = append(seen, s.token(s.open(tokens), "k"), s.token(a, "k"))
	}
	s.grows(seen...)
}

// The data is lost and the clock steps back. A client goes on from what it has
// seen. One that has seen nothing gets smaller tokens, as the store declares.
func TestTokensAfterLossAndClockStep(t *testing.T) {
	onEachLayout(t, clocked, func(s *site) {
		a := s.open()
		first, other := s.token(a, "k"), s.token(a, "other")
		s.Do("FLUSHALL")
		s.Skew(-time.Hour)
		b := s.open()
		if got := s.token(b, "k"); got >= first {
			s.Errorf("token %d, want one below %d: the guarantees say that it may be", got, first)
		}
		s.declares(driver.TokenNeedsClock)
		s.grows(first, s.token(a, "k"), s.token(b, "k"))
		s.grows(other, s.token(a, "other"), s.token(b, "other"))
	})
}

// Redisson counts from 1 again when its counter is lost, as the store declares.
// Where we are first we go on from the server's clock.
func TestRedissonCounterLost(t *testing.T) {
	t.Parallel()
	s := newSite(t, redistest.Shared(t), redisstore.HashLayout)
	c, counter := s.open("tokens=redisson"), s.redissonCounter("k")
	s.Do("SET", counter, 41)
	if got := s.token(c, "k"); got != 42 {
		t.Errorf("token %d after Redisson's 41", got)
	}
	s.Do("DEL", counter)
	begin := time.Now().Add(-time.Minute).UnixMicro()
	s.grows(42, begin, s.token(c, "k"), s.token(c, "k"))
	if left := s.pttl(counter); left != -1 {
		t.Errorf("the counter's PTTL is %d, want none", left)
	}
	s.Do("DEL", counter)
	s.Do("INCR", counter) // Redisson, granting
	if got := s.token(c, "k"); got != 2 {
		t.Errorf("token %d after Redisson began anew: the guarantees say 2", got)
	}
	s.declares(driver.TokensRestart)
}

// declares checks that the store admits a weakness.
func (s *site) declares(w driver.Weakness) {
	s.Helper()
	o := redisstore.Options{Layout: s.layout}
	if w == driver.TokensRestart {
		o.Tokens = redisstore.RedissonTokens
	}
	store, err := redisstore.NewStore(redis.NewClient(&redis.Options{Addr: s.Addr()}), &o)
	if err != nil || !store.Profile().Has(w) {
		s.Errorf("the store does not declare that %s: %v", w, err)
	}
}

// A counter is kept for its TTL after the latest grant, or for ever.
func TestCounterTTL(t *testing.T) {
	everywhere(t, func(s *site) {
		for param, want := range map[string]time.Duration{"token_ttl=24h": 24 * time.Hour, "token_ttl=1m": time.Minute, "token_ttl=0": -1} {
			c := s.open(param)
			for range 3 {
				s.token(c, param)
				left := s.pttl(s.counter(param))
				if want < 0 && left != -1 || want > 0 && (left <= want.Milliseconds()-limit.Milliseconds() || left > want.Milliseconds()) {
					s.Errorf("%s: the PTTL of the counter is %d", param, left)
				}
			}
		}
	})
}

// A lock is held for longer than its counter is kept. It can be shown, taken away
// and freed, and tokens grow.
func TestCounterExpiresWhileHeld(t *testing.T) {
	onEachLayout(t, clocked, func(s *site) {
		a, b := s.open("token_ttl=1m"), s.open("token_ttl=1m")
		hour := &holdfast.MutexOptions{TTL: time.Hour}
		kept, revoked := s.lock(a, "kept", hour), s.lock(a, "revoked", hour)
		seen, store := s.holding(s.store(), "revoked"), s.store()
		s.Skew(2 * time.Minute)
		for _, name := range []string{"kept", "revoked"} {
			if left := s.pttl(s.counter(name)); left != -2 {
				s.Errorf("the counter is kept: its PTTL is %d", left)
			}
		}
		if h := s.holder(b, "kept"); h.Fingerprint != kept.Fingerprint() {
			s.Errorf("Holder: %+v", h)
		}
		s.takes(store, seen, false) // by the token that was seen
		if h := s.holder(b, "revoked"); !h.Revoked {
			s.Errorf("not revoked: %+v", h)
		}
		if err := kept.Extend(s.Context(), 2*time.Hour); err != nil {
			s.Error(err)
		}
		if err := errors.Join(kept.Unlock(), revoked.Unlock()); err != nil {
			s.Error(err)
		}
		s.grows(max(kept.Token(), revoked.Token()), s.token(b, "kept"))
		s.grows(max(kept.Token(), revoked.Token()), s.token(b, "revoked"))
	})
}

// redissonCounter is where Redisson's fenced lock counts.
func (s *site) redissonCounter(name string) string {
	return "redisson_lock_token:{" + s.key(name) + "}"
}
