//go:build soak && unix

package cases

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// The lock expires early if the server's clock jumps ahead or the holder's clock
// stops. The holder finds out by its next renewal, and the new holder has a larger
// token.
func TestB129ServerClockJumpsAhead(t *testing.T) {
	t.Parallel()
	inOwnRedis(t, "redis", redistest.Spec{Clock: true}, func(e *env) {
		a, b := e.Client(), e.Client()
		la := a.Lock("k", e.TTL(10))
		e.redis.Skew(time.Minute)
		lb := b.Lock("k", e.TTL(10))
		_, cause := e.WaitEnded(la, e.Sec(10)/3)
		e.WantErr(cause, holdfast.ErrLost)
		e.WantErr(la.Unlock(), holdfast.ErrLost)
		e.Consistently(e.Sec(9), "b holds the lock", func() bool { return lb.Check() == nil })
		if lb.Token() <= la.Token() {
			e.Errorf("b has token %d, a had %d", lb.Token(), la.Token())
		}
		e.Unlock(lb)
	})
}

func TestB127WaitingDoesNotShortenLease(t *testing.T) {
	t.Parallel()
	inOwnRedis(t, "skewed server clock", redistest.Spec{Clock: true}, func(e *env) {
		e.redis.Skew(time.Hour)
		e.CheckLeaseAfterWait()
	})
}

func TestB125ClientClockSkewIsHarmless(t *testing.T) {
	t.Parallel()
	for name, step := range map[string]time.Duration{"behind": -time.Hour, "ahead": time.Hour} {
		inOwnRedis(t, "clients an hour "+name, redistest.Spec{Clock: true}, func(e *env) {
			e.redis.Skew(-step)
			a, b := e.Client(), e.Client()
			begin := time.Now()
			a.Lock("fixed", e.NoRenew(8))
			l := a.Lock("k", e.TTL(8))
			p := b.StartWaiter(context.Background(), "k", e.TTLWait(8, 60))
			b.Lock("fixed", e.TTL(8))
			if took := time.Since(begin); took < e.Sec(8) {
				e.Errorf("a hold of %v ended after %v", e.Sec(8), took)
			}
			e.Consistently(e.Sec(8), "a holds and renews", func() bool { return l.Check() == nil && e.Held("k") })
			h, err := b.Holder(context.Background(), "k")
			e.NoErr(err)
			if left := time.Until(h.Until); left <= 0 || left > e.Sec(8) {
				e.Errorf("Holder reports %v left of a %v TTL", left, e.Sec(8))
			}
			e.Unlock(l)
			e.Unlock(p.Acquired(e.Sec(1)))
		})
	}
}

func TestB087UnusedNamesExpire(t *testing.T) {
	t.Parallel()
	inOwnRedis(t, "redis", redistest.Spec{Clock: true}, func(e *env) {
		n := e.Rounds(500, 100_000)
		e.Client().Cycle("old ", n)
		const day = 24 * time.Hour
		keys := slices.DeleteFunc(e.redis.keys(), e.redis.isPermanent)
		for _, key := range keys {
			if left := e.redis.pttl(key); left <= 0 || left > day.Milliseconds() {
				e.Errorf("the TTL of %q is %d ms", key, left)
			}
		}
		if len(keys) < n {
			e.Errorf("test is ineffective: only %d keys exist for %d names", len(keys), n)
		}
		e.redis.Skew(day)
		if keys := slices.DeleteFunc(e.redis.keys(), e.redis.isPermanent); len(keys) > 0 {
			e.Errorf("a day later %d keys are left, such as %q", len(keys), keys[0])
		}
	})
}

func TestB125SkewedClientTakesNoPermit(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	for name, step := range map[string]time.Duration{"behind": -time.Hour, "ahead": time.Hour} {
		inOwnRedis(t, "clients an hour "+name, redistest.Spec{Clock: true}, func(e *env) {
			e.redis.Skew(-step)
			a, b := e.Client(), e.Client()
			begin := time.Now()
			expired := e.Granted(a.Semaphore("k", 1, &holdfast.SemaphoreOptions{TTL: e.Sec(4), NoRenew: true}).Acquire(ctx, 1))
			wait, cancel := context.WithTimeout(ctx, e.Sec(60))
			defer cancel()
			l := e.Granted(b.Semaphore("k", 1, &holdfast.SemaphoreOptions{TTL: e.Sec(10), NoRenew: true}).Acquire(wait, 1))
			if took := time.Since(begin); took < e.Sec(4) {
				e.Errorf("a permit for %v returned after %v", e.Sec(4), took)
			}
			e.WantErr(expired.Unlock(), holdfast.ErrLost)
			e.Unlock(l)
		})
	}
}
