//go:build soak

package integration

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/url"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// openUserClient opens a client over a user-supplied go-redis cluster client. If
// configure is not nil, it can change the default options.
func (ce *clusterEnv) openUserClient(o holdfast.Options, configure func(*redis.ClusterOptions)) *holdfast.Client {
	ce.Helper()
	opts := &redis.ClusterOptions{Addrs: ce.cluster.Addrs()}
	if configure != nil {
		configure(opts)
	}
	rdb := redis.NewClusterClient(opts)
	locks, err := redisstore.New(rdb, &redisstore.Options{Layout: ce.layout, Prefix: ce.prefix, Peers: redisstore.NoPeers, Client: o})
	if err != nil {
		ce.Fatal(err)
	}
	ce.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_, _ = locks.Close(ctx), rdb.Close()
	})
	return locks
}

// TestClusterTLS checks lock handoff on each master of a cluster that requires TLS and a
// password.
func TestClusterTLS(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, redistest.Spec{TLS: true, Password: "p/w"})
	e := newEnv(t, c.Nodes[0], redisstore.HashLayout)
	ce := &clusterEnv{e, c}
	address := "rediss+cluster://:p%2Fw@" + e.Addr() + "?" + url.Values{
		"prefix": {e.prefix}, "tls_ca": {e.CAFile()}, "tls_cert": {e.CertFile()}, "tls_key": {e.KeyFile()},
	}.Encode()
	ce.checkHandoff(openURL(t, address), openURL(t, address), func(node *redistest.Server, name string) bool {
		return node.Do("PUBSUB", "SHARDNUMSUB", ce.channel(name)).([]any)[1] == int64(1)
	})
}

// TestClusterMasterFails checks that renewing, waiting and acquiring resume after a replica
// replaces a dead master. It includes a default go-redis client, which by itself reloads
// the slot map only once a minute.
func TestClusterMasterFails(t *testing.T) {
	t.Parallel()
	for name, fail := range map[string]func(*redistest.Server){"killed": (*redistest.Server).Kill, "stopped": (*redistest.Server).Freeze} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testClusterMasterFails(t, fail)
		})
	}
}

func testClusterMasterFails(t *testing.T, fail func(*redistest.Server)) {
	c := redistest.StartCluster(t, redistest.Spec{})
	master := c.Nodes[0]
	var checks []func()
	for _, layout := range []redisstore.Layout{redisstore.HashLayout, redisstore.StringLayout} {
		e := newEnv(t, c.Nodes[1], layout)
		e.clustered = true
		ce := &clusterEnv{e, c}
		for kind, locks := range map[string]*holdfast.Client{"Open": ce.open("peers=none", "timeout=3s"), "New": ce.openUserClient(holdfast.Options{}, nil)} {
			checks = append(checks, ce.prepareFailover(locks, ce.nameOnNode(kind+"held", master), ce.nameOnNode(kind+"waited", master), ce.nameOnNode(kind+"free", master)))
		}
	}
	master.Do("WAIT", 1, 0)
	c.EnableFailover()
	fail(master)
	var wg sync.WaitGroup
	for _, check := range checks {
		wg.Go(check)
	}
	wg.Wait()
}

// prepareFailover makes a client hold one lock and wait for another. It returns a check
// to run after the master of those locks has failed.
func (ce *clusterEnv) prepareFailover(locks *holdfast.Client, held, waited, free string) func() {
	ce.Helper()
	other := ce.open("peers=none", "timeout=3s")
	kept, taken := ce.lock(locks, held, &holdfast.MutexOptions{TTL: 20 * time.Second}), ce.lock(other, waited, longTTL)
	got := async(func() error { return locks.Do(ce.Context(), waited, noop) })
	testutil.Eventually(ce, "the waiter has subscribed", func() bool { return ce.subscribers(waited) == 1 })
	return func() {
		start := time.Now()
		ce.unlock(ce.lock(locks, free, nil))
		ce.Logf("%s: locks work again after %v", ce.layout, time.Since(start).Round(time.Millisecond))
		due := kept.Deadline()
		testutil.Eventually(ce, "the lease is renewed", func() bool { return kept.Deadline().After(due) })
		if err := errors.Join(unlockWithRetry(taken), unlockWithRetry(kept)); err != nil {
			ce.Error(err)
		}
		select {
		case err := <-got:
			if err != nil {
				ce.Error(err)
			}
		case <-time.After(waitTimeout):
			ce.Error("the waiter did not acquire the lock")
		}
	}
}

// An idle client still has the old slot map, and a dead master cannot redirect it.
func TestFirstCallAfterClusterFailover(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, redistest.Spec{})
	master := c.Nodes[0]
	e := newEnv(t, c.Nodes[1], redisstore.HashLayout)
	e.clustered = true
	ce := &clusterEnv{e, c}
	held, free := ce.nameOnNode("held", master), ce.nameOnNode("free", master)
	holder, caller, reader := ce.open(), ce.open(), ce.open()
	lease := ce.lock(holder, held, longTTL)
	ce.unlock(ce.lock(caller, free, nil))
	time.Sleep(2 * time.Second) // until the clients have registered, and the replica has the lock
	master.Kill()
	c.Promote(c.Replica(master))
	if l, err := caller.Mutex(free, nil).TryLock(t.Context()); err != nil {
		t.Error(err)
	} else {
		ce.unlock(l)
	}
	_, err := reader.Holder(t.Context(), held)
	if err := errors.Join(err, lease.Unlock()); err != nil {
		t.Error(err)
	}
}

// TestClusterNodeHangs checks that a frozen node does not delay locks on other nodes,
// and that calls to it return when their context ends.
func TestClusterNodeHangs(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, redistest.Spec{})
	e := newEnv(t, c.Nodes[1], redisstore.HashLayout)
	e.clustered = true
	ce := &clusterEnv{e, c}
	onFrozen, onHealthy := ce.nameOnNode("a", c.Nodes[0]), ce.nameOnNode("b", c.Nodes[1])
	clients := []*holdfast.Client{
		ce.open("timeout=30s"),
		ce.openUserClient(holdfast.Options{Timeout: waitTimeout}, func(o *redis.ClusterOptions) { o.ReadTimeout = time.Hour }),
	}
	rdb, o, err := testhook.Connect(ce.url(c.Nodes[1].Addr()))
	if err != nil {
		t.Fatal(err)
	}
	store := storeFactory(t, rdb, o)()
	var holds []driver.Hold
	for i, name := range []string{onFrozen + "x", onHealthy} {
		for _, locks := range clients { // let the clients discover the nodes
			ce.unlock(ce.lock(locks, name, nil))
		}
		g, err := store.Try(t.Context(), driver.Request{
			Name: ce.nameOnNode(fmt.Sprint("held", i), c.Nodes[i]), Kind: driver.Mutex, Owner: holdfastOwner, TTL: time.Minute, NotAfter: time.Now().Add(time.Minute),
		})
		if err != nil {
			t.Fatal(err)
		}
		holds = append(holds, g.Hold)
	}

	c.Nodes[0].Freeze()
	renewed := make(chan int, 2)
	go store.Renew(t.Context(), holds, func(i int, _ driver.Validity, _ error) { renewed <- i })
	if i := <-renewed; i != 1 {
		t.Errorf("the renewal on the frozen node returned first")
	}
	for _, locks := range clients {
		var stuck sync.WaitGroup
		var returned atomic.Int32
		for range 3 * testhook.MaxInFlight {
			stuck.Go(func() {
				_, _ = locks.Mutex(onFrozen, longTTL).TryLock(t.Context())
				returned.Add(1)
			})
		}
		ce.unlock(ce.lock(locks, onHealthy, nil))
		if n := returned.Load(); n > 0 {
			t.Errorf("%d calls to the frozen node returned before a call to a healthy node", n)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
		if _, err := locks.Mutex(onFrozen, longTTL).TryLock(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("TryLock: %v, want %v", err, context.DeadlineExceeded)
		}
		cancel()
		defer stuck.Wait()
	}
	c.Nodes[0].Thaw()
}

// TestClusterRenewalCost checks that renewal takes one round trip per node and 500
// holds, although each slot needs its own script call.
func TestClusterRenewalCost(t *testing.T) { // not parallel: a moving slot would add round trips
	c := redistest.SharedCluster(t)
	rdb := redis.NewClusterClient(&redis.ClusterOptions{Addrs: c.Addrs()})
	var trips roundTripCounter
	rdb.OnNewNode(func(node *redis.Client) { node.AddHook(&trips) })
	prefix := rand.Text() + ":"
	store := storeFactory(t, rdb, &redisstore.Options{Prefix: prefix})()
	const holds = 3000
	var hs []driver.Hold
	// Missing holds that share a slot would be checked again in another round trip.
	for i, used := 0, map[int64]bool{}; len(hs) < holds; i++ {
		slot, err := rdb.ClusterKeySlot(t.Context(), fmt.Sprint(prefix, i)).Result()
		if err != nil {
			t.Fatal(err)
		}
		if !used[slot] {
			used[slot] = true
			hs = append(hs, driver.Hold{Name: fmt.Sprint(i), Kind: driver.Mutex, Owner: holdfastOwner, TTL: time.Minute})
		}
	}
	// Another client acquires the hold, because it soon lists and checks it in the background.
	holder := storeFactory(t, redis.NewClusterClient(&redis.ClusterOptions{Addrs: c.Addrs()}), &redisstore.Options{Prefix: prefix, NoRestartPause: true})()
	g, err := holder.Try(t.Context(), driver.Request{Name: hs[7].Name, Kind: driver.Mutex, Owner: holdfastOwner, TTL: waitTimeout / 2, NotAfter: time.Now().Add(time.Minute)})
	if err != nil {
		t.Fatal(err)
	}
	renew := func() (kept int) {
		store.Renew(t.Context(), hs, func(i int, v driver.Validity, err error) {
			switch {
			case err == nil && hs[i].Name == g.Hold.Name && v.TTL > waitTimeout:
				kept++
			case !errors.Is(err, driver.ErrGone):
				t.Errorf("hold %s: %v, %v", hs[i].Name, v, err)
			}
		})
		return kept
	}
	renew() // load the script on every node
	trips.n.Store(0)
	if n := renew(); n != 1 {
		t.Errorf("%d holds were renewed, want 1", n)
	}
	if n, limit := trips.n.Load(), int32(holds/500+3); n > limit { // each of the three masters may get a partial batch
		t.Errorf("%d round trips for %d holds, want at most %d", n, holds, limit)
	}
}
