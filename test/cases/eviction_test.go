//go:build unix

package cases_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
)

// If the store drops a hold, the next renewal reports the loss and does not recreate
// the hold.
func TestB149DroppedHoldIsLost(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.client(), e.client()
		la := a.lock("k", e.ttl(10))
		e.remove("k")
		lb := b.lock("k", e.ttl(10))
		_, cause := e.waitEnded(la, e.sec(10)/3)
		e.wantErr(cause, holdfast.ErrLost)
		e.consistently(e.sec(5), "b holds the lock", func() bool { return lb.Check() == nil })
		e.unlock(lb)
	})
	for _, policy := range []string{"allkeys-lru", "volatile-ttl"} {
		full := redistest.Spec{Args: words("--maxmemory 3mb --maxmemory-policy " + policy)}
		inOwnRedis(t, policy, full, func(e *env) {
			e.wantFinding("eviction", holdfast.Critical)
			a, b := e.client(), e.client()
			la := a.lock("k", e.ttl(10))
			e.redis.fillUntilEvicted(e.redis.key("k"))
			_, cause := e.waitEnded(la, e.sec(10)/3)
			e.wantErr(cause, holdfast.ErrLost)
			if e.held("k") {
				e.Error("a renewal recreated the lock")
			}
			e.redis.Do("CONFIG", "SET", "maxmemory", "0")
			lb := b.lock("k", e.ttl(10))
			if lb.Token() <= la.Token() {
				e.Errorf("token %d after the eviction does not exceed %d", lb.Token(), la.Token())
			}
			e.unlock(lb)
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

// wantFinding fails the test unless Diagnose reports check with the given severity.
func (e *env) wantFinding(check string, severity holdfast.Severity) {
	e.Helper()
	found, err := e.openURL(e.url).Diagnose(context.Background())
	if err != nil {
		e.Fatal(err)
	}
	if !slices.ContainsFunc(found, func(f holdfast.Finding) bool { return f.Check == check && f.Severity == severity }) {
		e.Errorf("Diagnose returned no %v finding for %s: %+v", severity, check, found)
	}
}

// A full store returns ErrRefused, not ErrHeld. Existing holds can still be renewed,
// extended and released.
func TestB151StoreIsFull(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.client(), e.client()
		l := a.lock("k", e.ttl(10))
		full := func(c drivertest.Call) drivertest.Fault {
			if c.Method == drivertest.Try {
				return drivertest.Fault{LoseRequest: true, Err: fmt.Errorf("%w: out of memory", driver.ErrRefused)}
			}
			return drivertest.Fault{}
		}
		a.net.Plan(full)
		b.net.Plan(full)
		for _, name := range []string{"k", "other"} {
			lb, err := b.Mutex(name, e.ttl(10)).Lock(context.Background())
			b.track(lb)
			e.wantErr(err, holdfast.ErrRefused)
			e.wantNotErr(err, holdfast.ErrHeld)
		}
		e.noErr(l.Extend(context.Background(), e.sec(12)))
		e.consistently(e.sec(14), "a renews", func() bool { return l.Check() == nil })
		e.unlock(l)
		if e.held("k") {
			e.Error("lock is still held after Unlock")
		}
	})
	inOwnRedis(t, "out of memory", redistest.Spec{}, func(e *env) {
		a, b := e.client(), e.client()
		l := a.lock("k", e.ttl(10))
		e.redis.Do("CONFIG", "SET", "maxmemory", "1")
		b.wantErrHeld("k") // a full server can still report an existing hold
		e.wantFinding("memory", holdfast.Critical)
		for _, acquire := range []func(*holdfast.Mutex, context.Context) (*holdfast.Lease, error){(*holdfast.Mutex).TryLock, (*holdfast.Mutex).Lock} {
			lb, err := acquire(b.Mutex("other", e.ttl(10)), context.Background())
			b.track(lb)
			e.wantErr(err, holdfast.ErrRefused)
			e.wantNotErr(err, holdfast.ErrHeld)
			if !strings.Contains(fmt.Sprint(err), "OOM") {
				e.Errorf("error does not include the server's reason: %v", err)
			}
		}
		e.noErr(l.Extend(context.Background(), e.sec(12)))
		e.consistently(e.sec(14), "a renews", func() bool { return l.Check() == nil })
		e.unlock(l)
		if !e.allFree() {
			e.Errorf("keys remain after Unlock: %v", e.redis.locks())
		}
		e.redis.Do("CONFIG", "SET", "maxmemory", "0")
		e.unlock(b.lock("other", e.ttl(10)))
	})
}

// After the store is wiped, holders detect the loss at their next renewal, no hold
// is recreated, and tokens keep increasing.
func TestB153WipedStore(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.client(), e.client()
		leases := map[string]*holdfast.Lease{}
		for _, name := range []string{"k1", "k2", "k3"} {
			leases[name] = a.lock(name, e.ttl(10))
		}
		for name := range leases {
			e.remove(name)
		}
		for _, l := range leases {
			_, cause := e.waitEnded(l, e.sec(10)/3)
			e.wantErr(cause, holdfast.ErrLost)
		}
		e.consistently(e.sec(10), "no hold is recreated", func() bool { return e.allFree() })
		e.unlock(b.lock("k1", e.ttl(10)))
	})
	inOwnRedis(t, "flushed", redistest.Spec{}, func(e *env) {
		a, b := e.client(), e.client()
		la, le := a.lock("k", e.ttl(10)), a.lock("empty", e.ttl(10))
		e.redis.Do("FLUSHDB")
		lb := b.lock("k", e.ttl(10))
		for _, l := range []*holdfast.Lease{la, le} {
			_, cause := e.waitEnded(l, e.sec(10)/3)
			e.wantErr(cause, holdfast.ErrLost)
		}
		e.consistently(e.sec(10), "b holds the lock and no hold is recreated", func() bool {
			return lb.Check() == nil && slices.Equal(e.redis.locks(), []string{e.redis.key("k")})
		})
		e.wantFinding("flushes", holdfast.Warning)
		if lb.Token() <= la.Token() {
			e.Errorf("token %d after the flush does not exceed %d", lb.Token(), la.Token())
		}
	})
	inSQLite(t, "directory emptied", func(e *env) {
		a, b := e.client(), e.client()
		la := a.lock("k", e.ttl(10))
		entries, err := os.ReadDir(e.dir)
		if err != nil {
			e.Fatal(err)
		}
		for _, entry := range entries {
			if err := os.Remove(e.dir + "/" + entry.Name()); err != nil {
				e.Fatal(err)
			}
		}
		lb := b.lock("k", e.ttl(10))
		_, cause := e.waitEnded(la, e.sec(10)/3)
		e.wantErr(cause, holdfast.ErrLost)
		e.consistently(e.sec(10), "b holds the lock", func() bool { return lb.Check() == nil })
		if lb.Token() <= la.Token() {
			e.Errorf("token %d after the wipe does not exceed %d", lb.Token(), la.Token())
		}
	})
}

// A client keeps the state of held locks however many other names it uses.
func TestB155HeldNamesAreNotForgotten(t *testing.T) {
	eachStore(t, func(e *env) {
		a := e.client()
		var names []string
		for i := range 10 {
			names = append(names, fmt.Sprint("held ", i))
			a.lock(names[i], e.ttl(300))
		}
		a.cycle("first batch ", scaled(e, 300, 1000))
		e.sleep(e.sec(2))
		a.cycle("second batch ", scaled(e, 300, 1000))
		for _, name := range names {
			a.wantErrHeld(name)
			_, err := a.Mutex(name, &holdfast.MutexOptions{Wait: time.Millisecond}).Lock(context.Background())
			if !errors.Is(err, holdfast.ErrHeld) {
				e.Errorf("lock %q: %v", name, err)
			}
		}
	})
}
