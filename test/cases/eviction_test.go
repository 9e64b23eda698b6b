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
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// A hold that the store dropped is lost at the next renewal, and the renewal
// does not bring it back.
func TestB149DroppedHoldIsLost(t *testing.T) {
	eachStore(t, func(w *world) {
		a, b := w.client(), w.client()
		la := a.lock("k", w.ttl(10))
		w.remove("k")
		lb := b.lock("k", w.ttl(10))
		_, cause := w.ended(la, w.s(10)/3)
		w.is(cause, holdfast.ErrLost)
		w.throughout(w.s(5), "b holds", func() bool { return lb.Check() == nil })
		w.unlock(lb)
	})
	for _, policy := range []string{"allkeys-lru", "volatile-ttl"} {
		full := redistest.Spec{Args: words("--maxmemory 3mb --maxmemory-policy " + policy)}
		inOwnRedis(t, policy, full, func(w *world) {
			w.diagnosed("eviction", holdfast.Critical)
			a, b := w.client(), w.client()
			la := a.lock("k", w.ttl(10))
			w.redis.crowdOut(w.redis.key("k"))
			_, cause := w.ended(la, w.s(10)/3)
			w.is(cause, holdfast.ErrLost)
			if w.held("k") {
				w.Error("the renewal brought the lock back")
			}
			w.redis.Do("CONFIG", "SET", "maxmemory", "0")
			lb := b.lock("k", w.ttl(10))
			if lb.Token() <= la.Token() {
				w.Errorf("token %d after the eviction does not exceed %d", lb.Token(), la.Token())
			}
			w.unlock(lb)
		})
	}
}

// crowdOut fills the server until it evicts a key. It may find nothing more to
// evict then, and refuse.
func (s *server) crowdOut(key string) {
	const more = `for i = 1, 200 do redis.call('SET', KEYS[1] .. i, string.rep('x', 1000)) end`
	for n := 0; s.Do("EXISTS", key) != int64(0); n++ {
		_, _ = s.TryDo("EVAL", more, 1, fmt.Sprint("filler ", n, " "))
	}
}

// diagnosed wants the store's doctor to find something.
func (w *world) diagnosed(check string, severity holdfast.Severity) {
	w.Helper()
	found, err := w.opened(w.url).Diagnose(context.Background())
	if err != nil {
		w.Fatal(err)
	}
	if !slices.ContainsFunc(found, func(f holdfast.Finding) bool { return f.Check == check && f.Severity == severity }) {
		w.Errorf("the doctor has no %v finding of %s: %+v", severity, check, found)
	}
}

// A store that has no room refuses, which is not "taken"; what is held can still
// be renewed, extended and released.
func TestB151NoRoomForMore(t *testing.T) {
	eachStore(t, func(w *world) {
		a, b := w.client(), w.client()
		l := a.lock("k", w.ttl(10))
		full := func(c drivertest.Call) drivertest.Fault {
			if c.Method == drivertest.Try {
				return drivertest.Fault{LoseRequest: true, Err: fmt.Errorf("%w: out of memory", driver.ErrRefused)}
			}
			return drivertest.Fault{}
		}
		a.net.Plan(full)
		b.net.Plan(full)
		for _, name := range []string{"k", "other"} {
			lb, err := b.Mutex(name, w.ttl(10)).Lock(context.Background())
			b.keep(lb)
			w.is(err, holdfast.ErrRefused)
			w.isnt(err, holdfast.ErrHeld)
		}
		w.is(l.Extend(context.Background(), w.s(12)), nil)
		w.throughout(w.s(14), "a renews", func() bool { return l.Check() == nil })
		w.unlock(l)
		if w.held("k") {
			w.Error("the unlock left the lock")
		}
	})
	inOwnRedis(t, "out of memory", redistest.Spec{}, func(w *world) {
		a, b := w.client(), w.client()
		l := a.lock("k", w.ttl(10))
		w.redis.Do("CONFIG", "SET", "maxmemory", "1")
		b.refused("k") // of what is there the server can tell
		w.diagnosed("memory", holdfast.Critical)
		for _, get := range []func(*holdfast.Mutex, context.Context) (*holdfast.Lease, error){(*holdfast.Mutex).TryLock, (*holdfast.Mutex).Lock} {
			lb, err := get(b.Mutex("other", w.ttl(10)), context.Background())
			b.keep(lb)
			w.is(err, holdfast.ErrRefused)
			w.isnt(err, holdfast.ErrHeld)
			if !strings.Contains(fmt.Sprint(err), "OOM") {
				w.Errorf("the error does not give the server's reason: %v", err)
			}
		}
		w.is(l.Extend(context.Background(), w.s(12)), nil)
		w.throughout(w.s(14), "a renews", func() bool { return l.Check() == nil })
		w.unlock(l)
		if !w.nothing() {
			w.Errorf("the unlock left %v", w.redis.locks())
		}
		w.redis.Do("CONFIG", "SET", "maxmemory", "0")
		w.unlock(b.lock("other", w.ttl(10)))
	})
}

// Everything in the store is wiped: holders learn at their next renewal, nothing
// is created again, and tokens still grow.
func TestB153WipedStore(t *testing.T) {
	eachStore(t, func(w *world) {
		a, b := w.client(), w.client()
		leases := map[string]*holdfast.Lease{}
		for _, name := range []string{"k1", "k2", "k3"} {
			leases[name] = a.lock(name, w.ttl(10))
		}
		for name := range leases {
			w.remove(name)
		}
		for _, l := range leases {
			_, cause := w.ended(l, w.s(10)/3)
			w.is(cause, holdfast.ErrLost)
		}
		w.throughout(w.s(10), "nothing is created again", func() bool { return w.nothing() })
		w.unlock(b.lock("k1", w.ttl(10)))
	})
	inOwnRedis(t, "flushed", redistest.Spec{}, func(w *world) {
		a, b := w.client(), w.client()
		la, le := a.lock("k", w.ttl(10)), a.lock("empty", w.ttl(10))
		w.redis.Do("FLUSHDB")
		lb := b.lock("k", w.ttl(10))
		for _, l := range []*holdfast.Lease{la, le} {
			_, cause := w.ended(l, w.s(10)/3)
			w.is(cause, holdfast.ErrLost)
		}
		w.throughout(w.s(10), "b holds, and nothing is created again", func() bool {
			return lb.Check() == nil && slices.Equal(w.redis.locks(), []string{w.redis.key("k")})
		})
		w.diagnosed("flushes", holdfast.Warning)
		if lb.Token() <= la.Token() {
			w.Errorf("token %d after the flush does not exceed %d", lb.Token(), la.Token())
		}
	})
	inFolder(t, "folder deleted", func(w *world) {
		a, b := w.client(), w.client()
		la := a.lock("k", w.ttl(10))
		es, err := os.ReadDir(w.dir)
		if err != nil {
			w.Fatal(err)
		}
		for _, e := range es {
			if err := os.Remove(w.dir + "/" + e.Name()); err != nil {
				w.Fatal(err)
			}
		}
		lb := b.lock("k", w.ttl(10))
		_, cause := w.ended(la, w.s(10)/3)
		w.is(cause, holdfast.ErrLost)
		w.throughout(w.s(10), "b holds", func() bool { return lb.Check() == nil })
		if lb.Token() <= la.Token() {
			w.Errorf("token %d after the wipe does not exceed %d", lb.Token(), la.Token())
		}
	})
}

// A client that sees many names forgets none that it holds.
func TestB155HeldNamesAreNotForgotten(t *testing.T) {
	eachStore(t, func(w *world) {
		a := w.client()
		var names []string
		for i := range 10 {
			names = append(names, fmt.Sprint("held ", i))
			a.lock(names[i], w.ttl(300))
		}
		a.cycle("passing ", scaled(w, 300, 1000))
		w.pass(w.s(2))
		a.cycle("passing by ", scaled(w, 300, 1000))
		for _, name := range names {
			a.refused(name)
			_, err := a.Mutex(name, &holdfast.MutexOptions{Wait: time.Millisecond}).Lock(context.Background())
			if !errors.Is(err, holdfast.ErrHeld) {
				w.Errorf("lock %q: %v", name, err)
			}
		}
	})
}
