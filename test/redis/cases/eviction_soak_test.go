//go:build soak && unix

package cases

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

func TestB149DroppedHoldIsLost(t *testing.T) {
	t.Parallel()
	for _, policy := range []string{"allkeys-lru", "volatile-ttl"} {
		full := redistest.Spec{Args: words("--maxmemory 3mb --maxmemory-policy " + policy)}
		inOwnRedis(t, policy, full, func(e *env) {
			e.URL += "&eviction=accept"
			e.wantFinding("eviction", holdfast.Critical)
			a, b := e.openURL(e.URL).Mutex("k", e.TTL(10)), e.openURL(e.URL).Mutex("k", e.TTL(10))
			la, err := a.Lock(context.Background())
			e.NoErr(err)
			e.redis.fillUntilEvicted(e.redis.key("k"))
			_, cause := e.WaitEnded(la, e.Sec(10)/3)
			e.WantErr(cause, holdfast.ErrLost)
			// An allkeys- policy can evict the life's record too, and the lock then gets a stand-in.
			if policy != "allkeys-lru" && e.redis.Do("EXISTS", e.redis.key("k")) != int64(0) {
				e.Error("a renewal recreated the lock")
			}
			e.redis.Do("CONFIG", "SET", "maxmemory", "0")
			e.WantErr(la.Unlock(), holdfast.ErrLost)
			lb, err := b.Lock(context.Background())
			e.NoErr(err)
			if lb.Token() <= la.Token() {
				e.Errorf("token %d after the eviction does not exceed %d", lb.Token(), la.Token())
			}
			e.Unlock(lb)
		})
	}
}

// fillUntilEvicted writes filler keys until the server evicts key. It ignores
// errors, because the server rejects writes once nothing is left to evict.
func (s *server) fillUntilEvicted(key string) {
	const fill = `for i = 1, 200 do redis.call('SET', KEYS[1] .. i, string.rep('x', 1000)) end`
	for n := 0; s.Do("EXISTS", key) != int64(0); n++ {
		_, _ = s.TryDo("EVAL", fill, 1, fmt.Sprint("filler ", n, " "))
	}
}

func TestB151StoreIsFull(t *testing.T) {
	t.Parallel()
	inOwnRedis(t, "out of memory", redistest.Spec{}, func(e *env) {
		a, b := e.Client(), e.Client()
		l := a.Lock("k", e.TTL(10))
		e.redis.Do("CONFIG", "SET", "maxmemory", "1")
		b.WantErrHeld("k") // a full server can still report an existing hold
		e.wantFinding("memory", holdfast.Critical)
		for _, acquire := range []func(*holdfast.Mutex, context.Context) (*holdfast.Lease, error){(*holdfast.Mutex).TryLock, (*holdfast.Mutex).Lock} {
			lb, err := acquire(b.Mutex("other", e.TTL(10)), context.Background())
			b.Track(lb)
			e.WantErr(err, holdfast.ErrRefused)
			e.WantNotErr(err, holdfast.ErrHeld)
			if !strings.Contains(fmt.Sprint(err), "OOM") {
				e.Errorf("error does not include the server's reason: %v", err)
			}
		}
		e.NoErr(l.Extend(context.Background(), e.Sec(12)))
		e.Consistently(e.Sec(14), "a renews", func() bool { return l.Check() == nil })
		e.Unlock(l)
		if !e.AllFree() {
			e.Errorf("keys remain after Unlock: %v", e.redis.locks())
		}
		e.redis.Do("CONFIG", "SET", "maxmemory", "0")
		e.Unlock(b.Lock("other", e.TTL(10)))
	})
}

func TestB153WipedStore(t *testing.T) {
	t.Parallel()
	inOwnRedis(t, "flushed", redistest.Spec{}, func(e *env) {
		a, b := e.Client(), e.Client()
		la, le := a.Lock("k", e.TTL(10)), a.Lock("empty", e.TTL(10))
		e.redis.Do("FLUSHDB")
		for _, l := range []*holdfast.Lease{la, le} {
			_, cause := e.WaitEnded(l, e.Sec(10)/3)
			e.WantErr(cause, holdfast.ErrLost)
			e.WantErr(l.Unlock(), holdfast.ErrLost)
		}
		lb := b.Lock("k", e.TTL(10))
		e.Consistently(e.Sec(10), "b holds the lock and no hold is recreated", func() bool {
			return lb.Check() == nil && !e.Held("empty")
		})
		e.wantFinding("flushes", holdfast.Warning)
		if lb.Token() <= la.Token() {
			e.Errorf("token %d after the flush does not exceed %d", lb.Token(), la.Token())
		}
	})
}
