//go:build soak && unix

package cases_test

import (
	"context"
	"crypto/rand"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// inGroup runs a case, in each layout, on a master with replicas, to which its
// sentinels lead the clients.
func inGroup(t *testing.T, o redisstore.Options, f func(w *world, g *redistest.Group)) {
	t.Helper()
	t.Parallel()
	for _, layout := range []redisstore.Layout{redisstore.HashLayout, redisstore.StringLayout} {
		inRealTime(t, string(layout), func(w *world) {
			g := redistest.StartGroup(w, redistest.Spec{})
			o := o
			o.Layout, o.Prefix = layout, rand.Text()+":"
			w.store, w.redis, w.standing = "redis", &server{Server: g.Master(), layout: layout, prefix: o.Prefix}, 20
			w.place = func() driver.Store { return w.follow(g, &o) }
			f(newWorld(w), g)
		})
	}
}

// follow returns a store whose client asks the sentinels for the master.
func (w *world) follow(g *redistest.Group, o *redisstore.Options) driver.Store {
	w.Helper()
	f := &redis.FailoverOptions{MasterName: redistest.GroupName, MaxRetries: -1, DialerRetries: 1, ContextTimeoutEnabled: true}
	for _, s := range g.Sentinels {
		f.SentinelAddrs = append(f.SentinelAddrs, s.Addr())
	}
	rdb := redis.NewFailoverClient(f)
	w.Cleanup(func() { _ = rdb.Close() })
	store, err := redisstore.NewStore(rdb, o)
	if err != nil {
		w.Fatal(err)
	}
	return store
}

// The master died before the lock reached a replica. Its holder learns by its next
// renewal, and the next one has a greater token.
func TestB111FailoverLosesTheLock(t *testing.T) {
	inGroup(t, redisstore.Options{}, func(w *world, g *redistest.Group) {
		a, b := w.client(), w.client()
		master := g.Master()
		g.Cut(master)
		la := a.lock("k", w.ttl(60))
		master.Kill()
		w.redis.Server = g.Successor(master)
		lb := b.lock("k", w.ttl(60))
		if lb.Token() <= la.Token() {
			w.Errorf("the second holder has token %d, the first %d", lb.Token(), la.Token())
		}
		_, cause := w.ended(la, w.s(60)/3)
		w.is(cause, holdfast.ErrLost)
		w.is(la.Unlock(), holdfast.ErrLost)
		w.is(lb.Check(), nil)
		w.unlock(lb)
	})
}

// A lock that no replica confirms is nobody's, and is given back.
func TestB113NobodyConfirms(t *testing.T) {
	o := redisstore.Options{Replicas: 1, ReplicasTimeout: 20 * time.Millisecond}
	inGroup(t, o, func(w *world, g *redistest.Group) {
		a := w.client()
		g.Cut(g.Master())
		_, err := a.Mutex("k", w.ttl(60)).TryLock(context.Background())
		w.is(err, holdfast.ErrNotReplicated)
		w.soon(w.s(5), "it is given back", func() bool { return !w.held("k") })
	})
}

// A waiter is subscribed again after a failover, and hears of the release.
func TestB119WokenAfterAFailover(t *testing.T) {
	inGroup(t, redisstore.Options{}, func(w *world, g *redistest.Group) {
		a, b := w.client(), w.client()
		la := a.lock("k", w.ttl(120))
		w.redis.Do("WAIT", 2, 0)
		entered := make(chan *holdfast.Lease, 1)
		go func() {
			lb, _ := b.Mutex("k", w.ttl(120)).Lock(context.Background())
			entered <- lb
		}()
		w.soon(w.s(8), "b listens", func() bool { return w.waiters("k") == 1 })
		w.redis.Server = g.Failover()
		w.soon(w.s(8), "b listens to the new master", func() bool { return w.waiters("k") == 1 })
		w.soon(w.s(8), "a's requests reach the new master", func() bool { // the old one takes them, too
			other := a.lock("other", w.ttl(20))
			defer other.Unlock() // which may be asked of the next master
			return w.redis.Do("EXISTS", w.redis.prefix+"other") == int64(1)
		})
		w.unlock(la)
		select {
		case lb := <-entered:
			w.unlock(b.keep(lb))
		case <-time.After(w.s(4) + w.slack):
			w.Fatal("b sleeps on")
		}
	})
}
