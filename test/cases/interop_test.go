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

// serializedOwner is an owner ID as stored by a client that serializes its values.
const serializedOwner = "s:36:\"packed\x00\xff\x1b[31m\";"

// Another program's owner ID is opaque. Holdfast reports the lock as held, shows the
// owner in a printable form, and never releases the hold.
func TestB177ForeignOwner(t *testing.T) {
	t.Parallel()
	inStore := func(e *env) {
		r := driver.Request{
			Name: "k", Kind: driver.Mutex, Owner: serializedOwner, TTL: e.sec(30), NotAfter: time.Now().Add(time.Hour),
		}
		g, err := e.direct.Try(context.Background(), r)
		e.noErr(err)
		e.checkForeignHold(func() bool {
			rel, err := e.direct.Release(context.Background(), g.Hold)
			return err == nil && rel.Freed
		})
	}
	inMemory(t, inStore)
	inQuorum(t, inStore)
	inSQLite(t, "sqlite", inStore)
	inRedis(t, "redis", func(e *env) {
		p := e.peer(0)
		p.owner = serializedOwner
		key := e.redis.key("k")
		if e.redis.layout == redisstore.StringLayout {
			e.must("the peer locks", p.try("k", e.sec(30)))
			e.checkForeignHold(func() bool { return p.unlock("k") })
			return
		}
		e.redis.Do("SET", key, serializedOwner, "NX", "PX", e.sec(30).Milliseconds())
		a := e.client()
		e.wantKeyUnchanged(key, func() { // a string key is not a lock in the hash layout
			_, err := a.Mutex("k", nil).TryLock(context.Background())
			e.wantErr(err, holdfast.ErrKind)
			e.wantNotErr(err, holdfast.ErrHeld)
		})
		e.must("the peer unlocks", p.eval("plain_unlock.lua", []string{key}, serializedOwner) == int64(1))
		e.unlock(a.lock("k", e.ttl(10)))
	})
}

// checkForeignHold checks the behavior of lock "k" while serializedOwner holds it.
func (e *env) checkForeignHold(unlock func() bool) {
	e.Helper()
	a := e.client()
	before := e.snapshot("k")
	_, err := a.Mutex("k", nil).TryLock(context.Background())
	e.wantErr(err, holdfast.ErrHeld)
	h, err := a.Holder(context.Background(), "k")
	e.noErr(err)
	if len(h.Owner) != 8 || h.Owner == serializedOwner[:8] {
		e.Errorf("the foreign owner is shown as %q", h.Owner)
	}
	_, err = a.Mutex("k", e.ttlTimeout(10, 1)).Lock(context.Background())
	e.wantErr(err, holdfast.ErrHeld)
	e.wantUnchanged("k", before)
	e.must("the peer unlocks", unlock())
	e.unlock(a.lock("k", e.ttl(10)))
}

// openURL opens a client that is closed when the test ends.
func (e *env) openURL(url string) *holdfast.Client {
	e.Helper()
	c, err := holdfast.Open(context.Background(), url, nil)
	if err != nil {
		e.Fatal(err)
	}
	e.Cleanup(func() { _ = c.Close(context.Background()) }) // the test may have closed it already
	return c
}
