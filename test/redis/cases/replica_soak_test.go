//go:build soak && unix

package cases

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

// inSentinel runs f on a master with replicas and sentinels, once per layout.
func inSentinel(t *testing.T, o redisstore.Options, f func(e *env, g *redistest.Group)) {
	t.Helper()
	t.Parallel()
	for _, layout := range []redisstore.Layout{redisstore.HashLayout, redisstore.StringLayout} {
		inRealTime(t, string(layout), func(e *env) {
			g := redistest.StartGroup(e, redistest.Spec{})
			o := o
			o.Layout, o.Prefix = layout, rand.Text()+":"
			e.redis = &server{Server: g.Master(), layout: layout, prefix: o.Prefix}
			e.NewStore = func() driver.Store { return e.sentinelStore(g, &o) }
			f(e, g)
		})
	}
}

// sentinelStore returns a store that discovers the master through g's sentinels.
func (e *env) sentinelStore(g *redistest.Group, o *redisstore.Options) driver.Store {
	e.Helper()
	f := &redis.FailoverOptions{MasterName: redistest.GroupName, MaxRetries: -1, DialerRetries: 1, ContextTimeoutEnabled: true}
	for _, s := range g.Sentinels {
		f.SentinelAddrs = append(f.SentinelAddrs, s.Addr())
	}
	rdb := redis.NewFailoverClient(f)
	e.Cleanup(func() { _ = rdb.Close() })
	store, err := redisstore.NewStore(rdb, o)
	if err != nil {
		e.Fatal(err)
	}
	return store
}

// If the master fails before a hold is replicated, the holder detects the loss by
// its next renewal and the new holder has a larger token.
func TestB111FailoverLosesTheLock(t *testing.T) {
	inSentinel(t, redisstore.Options{}, func(e *env, g *redistest.Group) {
		a, b := e.Client(), e.Client()
		master := g.Master()
		g.DisconnectReplicas(master)
		la := a.Lock("k", e.TTL(60))
		master.Kill()
		e.redis.Server = g.WaitFailover(master)
		lb := b.Lock("k", e.TTL(60))
		if lb.Token() <= la.Token() {
			e.Errorf("the second holder has token %d, the first %d", lb.Token(), la.Token())
		}
		_, cause := e.WaitEnded(la, e.Sec(60)/3)
		e.WantErr(cause, holdfast.ErrLost)
		e.WantErr(la.Unlock(), holdfast.ErrLost)
		e.NoErr(lb.Check())
		e.Unlock(lb)
	})
}

// An acquire that no replica acknowledges fails, and its hold is released in the
// background.
func TestB113NoReplicaAcknowledges(t *testing.T) {
	o := redisstore.Options{Replicas: 1, ReplicasTimeout: 20 * time.Millisecond}
	inSentinel(t, o, func(e *env, g *redistest.Group) {
		a := e.Client()
		g.DisconnectReplicas(g.Master())
		_, err := a.Mutex("k", e.TTL(60)).TryLock(context.Background())
		e.WantErr(err, holdfast.ErrNotReplicated)
		e.Eventually(e.Sec(5), "the hold is released in the background", func() bool { return !e.Held("k") })
	})
}

// A waiter resubscribes after a failover and is notified of the release.
func TestB119WokenAfterAFailover(t *testing.T) {
	inSentinel(t, redisstore.Options{}, func(e *env, g *redistest.Group) {
		a, b := e.Client(), e.Client()
		la := a.Lock("k", e.TTL(120))
		e.redis.Do("WAIT", 2, 0)
		entered := make(chan *holdfast.Lease, 1)
		go func() {
			lb, _ := b.Mutex("k", e.TTL(120)).Lock(context.Background())
			entered <- lb
		}()
		e.Eventually(e.Sec(8), "b subscribes", func() bool { return e.redis.subscribers("k") == 1 })
		e.redis.Server = g.Failover()
		e.Eventually(e.Sec(8), "b subscribes on the new master", func() bool { return e.redis.subscribers("k") == 1 })
		e.Eventually(e.Sec(8), "a's requests reach the new master", func() bool { // the old master still accepts writes
			other := a.Lock("other", e.TTL(20))
			defer other.Unlock() // may fail if it goes to the new master
			return e.redis.Do("EXISTS", e.redis.prefix+"other") == int64(1)
		})
		e.Unlock(la)
		select {
		case lb := <-entered:
			e.Unlock(b.Track(lb))
		case <-time.After(e.Sec(4) + e.Slack):
			e.Fatal("b was not woken by the release")
		}
	})
}
