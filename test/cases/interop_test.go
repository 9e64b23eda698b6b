//go:build unix

package cases_test

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// packed is an owner as a connection with a serializer leaves it.
const packed = "s:36:\"packed\x00\xff\x1b[31m\";"

// The owner of another program's hold is opaque: it is reported as taken, in a
// form that is safe to print, and never released by us.
func TestB177ForeignOwner(t *testing.T) {
	t.Parallel()
	inStore := func(w *world) {
		r := driver.Request{
			Name: "k", Kind: driver.Mutex, Owner: packed, TTL: w.s(30), NotAfter: time.Now().Add(time.Hour),
		}
		g, err := w.eye.Try(context.Background(), r)
		w.is(err, nil)
		w.foreign(func() bool {
			rel, err := w.eye.Release(context.Background(), g.Hold)
			return err == nil && rel.Freed
		})
	}
	inMemory(t, inStore)
	inQuorum(t, inStore)
	inFolder(t, "sqlite", inStore)
	inRedis(t, "redis", func(w *world) {
		p := w.peer(0)
		p.owner = packed
		key := w.redis.key("k")
		if w.redis.layout == redisstore.StringLayout {
			w.must("the peer locks", p.try("k", w.s(30)))
			w.foreign(func() bool { return p.unlock("k") })
			return
		}
		w.redis.Do("SET", key, packed, "NX", "PX", w.s(30).Milliseconds())
		a := w.client()
		w.stays(key, func() { // no owner of a hash, nor a hash at all
			_, err := a.Mutex("k", nil).TryLock(context.Background())
			w.is(err, holdfast.ErrKind)
			w.isnt(err, holdfast.ErrHeld)
		})
		w.must("the peer unlocks", p.eval("plain_unlock.lua", []string{key}, packed) == int64(1))
		w.unlock(a.lock("k", w.ttl(10)))
	})
}

// foreign checks how "k" looks while a peer with a packed owner holds it.
func (w *world) foreign(unlock func() bool) {
	w.Helper()
	a := w.client()
	before := w.state("k")
	_, err := a.Mutex("k", nil).TryLock(context.Background())
	w.is(err, holdfast.ErrHeld)
	h, err := a.Holder(context.Background(), "k")
	w.is(err, nil)
	if len(h.Owner) != 8 || h.Owner == packed[:8] {
		w.Errorf("the foreign owner is shown as %q", h.Owner)
	}
	_, err = a.Mutex("k", w.upTo(10, 1)).Lock(context.Background())
	w.is(err, holdfast.ErrHeld)
	w.untouched("k", before)
	w.must("the peer's own release", unlock())
	w.unlock(a.lock("k", w.ttl(10)))
}

// opened returns a client of a store's URL.
func (w *world) opened(url string) *holdfast.Client {
	w.Helper()
	c, err := holdfast.Open(context.Background(), url, nil)
	if err != nil {
		w.Fatal(err)
	}
	w.Cleanup(func() { _ = c.Close(context.Background()) }) // it may be closed
	return c
}
