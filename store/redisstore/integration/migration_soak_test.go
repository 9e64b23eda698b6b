//go:build soak

package integration

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// TestSlotMigration checks that locks can be acquired, renewed, inspected, revoked and
// released at every stage of a slot migration.
func TestSlotMigration(t *testing.T) {
	t.Parallel()
	for name, parameters := range map[string][]string{"plain": nil, "with replicas": {"replicas=1", "replicas_timeout=15s"}} {
		t.Run(name, func(t *testing.T) { testSlotMigration(t, parameters...) })
	}
}

func testSlotMigration(t *testing.T, parameters ...string) {
	parameters = append(parameters, "timeout=3s") // TryLock takes this long if the lock's keys are not on one node
	onCluster(t, redistest.SharedCluster(t), func(ce *clusterEnv) {
		ce.prefix = "{" + ce.prefix + "}:"
		a, b := ce.open(parameters...), ce.open(parameters...)
		held := map[string]*holdfast.Lease{}
		for name := range strings.FieldsSeq("kept started split moved finished") {
			held[name] = ce.lock(a, name, longTTL)
			held["resting "+name] = ce.lock(a, "resting "+name, &holdfast.MutexOptions{TTL: longTTL.TTL, AtLeast: time.Hour})
			held["revoked "+name] = ce.lock(a, "revoked "+name, longTTL)
		}
		idle := ce.lock(a, "idle", nil)
		ce.unlock(idle)
		checkStage := func(state string) {
			ce.Helper()
			if err := held["kept"].Extend(ce.Context(), time.Hour); err != nil {
				ce.Errorf("%s: Extend: %v", state, err)
			}
			if h := ce.holder(b, "kept"); h.Owner != a.ID()[:8] {
				ce.Errorf("%s: Holder = %+v, want client %s", state, h, a.ID())
			}
			ce.unlock(held[state])
			ce.unlock(held["resting "+state])
			if h := ce.holder(b, "resting "+state); !h.Resting {
				ce.Errorf("%s: Holder after a release with AtLeast = %+v, want Resting", state, h)
			}
			if err := b.Revoke(ce.Context(), ce.holder(b, "revoked "+state), nil); err != nil {
				ce.Errorf("%s: Revoke: %v", state, err)
			}
			ce.waitLeaseEnd(held["revoked "+state], holdfast.ErrRevoked)
			ce.unlock(held["revoked "+state])
			ce.unlock(ce.lock(b, "new "+state, nil))
		}
		m := ce.cluster.StartMove(ce.prefix, ce.otherMaster(ce.prefix))
		checkStage("started")
		if _, err := b.Mutex("idle", nil).TryLock(ce.Context()); !errors.Is(err, holdfast.ErrRefused) || errors.Is(err, holdfast.ErrHeld) {
			ce.Errorf("TryLock of a free lock whose counter has not moved: %v, want ErrRefused", err)
		}
		m.MigrateKeys(ce.key("kept"), ce.key("split"))
		checkStage("split")
		m.MigrateKeys()
		ce.unlock(ce.lock(b, "idle", nil))
		if _, err := b.Mutex("kept", nil).TryLock(ce.Context()); !errors.Is(err, holdfast.ErrHeld) {
			ce.Errorf("TryLock of a held lock: %v, want ErrHeld", err)
		}
		checkStage("moved")
		m.Finish()
		checkStage("finished")
		ce.unlock(held["kept"])
	})
}

// TestSlotMigrationWithRedissonTokens checks that a lock whose Redisson counter does not
// exist yet can be acquired during a slot migration.
func TestSlotMigrationWithRedissonTokens(t *testing.T) {
	t.Parallel()
	c := redistest.SharedCluster(t)
	ce := newClusterEnv(t, c)
	ce.prefix = "{" + ce.prefix + "}:"
	locks := ce.open("tokens=redisson")
	m := ce.cluster.StartMove(ce.prefix, ce.otherMaster(ce.prefix))
	ce.unlock(ce.lock(locks, "new", nil))
	ce.unlock(ce.lock(locks, "new", nil))
	m.MigrateKeys()
	m.Finish()
}

// TestStaleSlotMap checks that the store follows MOVED redirects when go-redis keeps
// loading an outdated slot map.
func TestStaleSlotMap(t *testing.T) {
	onCluster(t, redistest.SharedCluster(t), func(ce *clusterEnv) {
		ce.prefix = "{" + ce.prefix + "}:"
		from, to, slot := ce.cluster.Master(ce.prefix), ce.otherMaster(ce.prefix), int(ce.cluster.Slot(ce.prefix))
		slots := func(first, last int, node *redistest.Server) redis.ClusterSlot {
			return redis.ClusterSlot{Start: first, End: last, Nodes: []redis.ClusterNode{{Addr: node.Addr()}}}
		}
		old := []redis.ClusterSlot{slots(0, slot-1, to), slots(slot, slot, from), slots(slot+1, 16383, to)}
		locks := ce.openUserClient(holdfast.Options{}, func(o *redis.ClusterOptions) {
			o.ClusterSlots = func(context.Context) ([]redis.ClusterSlot, error) { return old, nil }
		})
		l := ce.lock(locks, "kept", longTTL)
		ce.cluster.Move(ce.prefix, to)
		for i := range 100 {
			next, err := locks.Mutex(fmt.Sprint(i), nil).TryLock(ce.Context())
			if err != nil {
				ce.Fatal(err)
			}
			ce.unlock(next)
		}
		ce.unlock(l)
	})
}

// TestSlotMigrationWithWaiters moves a slot back and forth. Every waiter must acquire
// the lock, although only a notification can wake it.
func TestSlotMigrationWithWaiters(t *testing.T) {
	onCluster(t, redistest.SharedCluster(t), func(ce *clusterEnv) {
		ce.prefix = "{" + ce.prefix + "}:"
		const clients, perClient = 10, 5
		first := ce.lock(ce.open(), "k", longTTL)
		var served sync.WaitGroup
		last := first.Token() // guarded by the lock
		for range clients {
			locks := ce.open("peers=none") // disables polling in the string layout
			for range perClient {
				served.Go(func() {
					l := ce.lock(locks, "k", longTTL)
					if l.Token() <= last {
						ce.Errorf("token %d after %d", l.Token(), last)
					}
					last = l.Token()
					ce.unlock(l)
				})
			}
		}
		testutil.Eventually(ce, "all clients have subscribed", func() bool { return ce.subscribers("k") == clients })
		done := make(chan struct{})
		go func() {
			served.Wait()
			close(done)
		}()
		ce.cluster.Move(ce.prefix, ce.otherMaster(ce.prefix))
		ce.unlock(first)
		for moves := 1; ; moves++ {
			select {
			case <-done:
				ce.Logf("the slot has moved %d times", moves)
				return
			case <-time.After(20 * time.Millisecond):
				ce.cluster.Move(ce.prefix, ce.otherMaster(ce.prefix))
			}
		}
	})
}

// TestReleaseOnMigrationTarget checks that a waiter subscribed on the source node of a
// migration acquires a lock that is released on the target node.
func TestReleaseOnMigrationTarget(t *testing.T) {
	onCluster(t, redistest.SharedCluster(t), func(ce *clusterEnv) {
		ce.prefix = "{" + ce.prefix + "}:"
		l, next := ce.lock(ce.open("peers=none"), "k", longTTL), ce.open("peers=none")
		got := async(func() error { return next.Do(waitContext(ce), "k", noop) })
		testutil.Eventually(ce, "the waiter has subscribed", func() bool { return ce.subscribers("k") == 1 })
		m := ce.cluster.StartMove(ce.prefix, ce.otherMaster(ce.prefix))
		m.MigrateKeys()
		ce.unlock(l)
		if err := <-got; err != nil {
			ce.Error(err)
		}
		m.MigrateKeys()
		m.Finish()
	})
}

// TestCancelRedirectedAcquire checks that Lock returns when its context ends while the
// target node of a redirect is blocked.
func TestCancelRedirectedAcquire(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, redistest.Spec{})
	ce := newClusterEnv(t, c)
	ce.prefix = "{" + ce.prefix + "}:"
	locks := ce.open("timeout=1h")
	for range 20 {
		ce.unlock(ce.lock(locks, "k", longTTL))
	}
	to := ce.otherMaster(ce.prefix)
	c.StartMove(ce.prefix, to)
	to.Do("CLIENT", "PAUSE", time.Hour.Milliseconds(), "WRITE")
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	lock := async(func() error { _, err := locks.Mutex("new", longTTL).Lock(ctx); return err })
	if err := testutil.Receive(t, "Lock", lock); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Lock: %v, want %v", err, context.DeadlineExceeded)
	}
	to.Do("CLIENT", "UNPAUSE")
}

// TestSlotMigrationOfValuesAndLatches checks that values and transfers follow a moving slot, and
// that a latch is refused instead of appearing to be open.
func TestSlotMigrationOfValuesAndLatches(t *testing.T) {
	onCluster(t, redistest.SharedCluster(t), func(ce *clusterEnv) {
		ce.prefix = "{" + ce.prefix + "}:"
		c, store := openStore(ce.T, ce.url(ce.Addr(), "replicas=1", "replicas_timeout=15s"), *longTimeout)
		ctx, latch := ce.Context(), c.Latch("latch", nil)
		lease, version := ce.lock(c, "k", longTTL), int64(0)
		check := func(stage string) {
			ce.Helper()
			v, err := store.Put(ctx, driver.Put{Name: "k", IfAtMost: version, Version: version + 1, Data: []byte(stage)})
			if version++; err != nil || string(v.Data) != stage {
				ce.Errorf("%s: Put = %+v, %v", stage, v, err)
			}
			h, err := lease.Detach(ctx)
			if err == nil {
				lease, err = c.Adopt(ctx, h, nil)
			}
			if err != nil {
				ce.Fatalf("%s: %v", stage, err)
			}
			if l, err := store.Latch(ctx, "latch"); !errors.Is(err, driver.ErrTemporary) && (l.Count != 1 || l.Round == 0) {
				ce.Errorf("%s: Latch = %+v, %v; want a closed latch or a temporary refusal", stage, l, err)
			}
		}
		ce.noError(latch.Set(ctx, 1))
		opened := async(func() error { return latch.Wait(ctx) })
		check("before")
		m := ce.cluster.StartMove(ce.prefix, ce.otherMaster(ce.prefix))
		check("started")
		m.MigrateKeys()
		check("moved")
		m.Finish()
		check("finished")
		ce.noError(latch.CountDown(ctx))
		ce.noError(nil, testutil.Receive(ce, "the end of the wait", opened))
		ce.unlock(lease)
	})
}
