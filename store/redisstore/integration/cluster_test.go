package integration

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// TestClusterSmoke checks lock handoff on each master of a cluster.
func TestClusterSmoke(t *testing.T) {
	onCluster(t, redistest.SharedCluster(t), func(ce *clusterEnv) {
		ce.checkHandoff(ce.open("peers=none"), ce.open("peers=none"), func(_ *redistest.Server, name string) bool {
			return ce.subscribers(name) == 1
		})
	})
}

// TestOpenWithDeadNode checks that Open succeeds while the node of the client registry
// is down.
func TestOpenWithDeadNode(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, redistest.Spec{})
	c.Master("{hf:clients}").Kill()
	openURL(t, "redis+cluster://"+strings.Join(c.Addrs(), ","))
}

// TestClusterRedirects checks that requests follow ASK and MOVED, and that a lock stays
// exclusive on its new node.
func TestClusterRedirects(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, redistest.Spec{})
	ce := newClusterEnv(t, c)
	ce.prefix = "{app}:"
	a, b := ce.open(), ce.open("replicas=1", "replicas_timeout=15s")
	ask, moved := ce.lock(a, "ask", longTTL), ce.lock(a, "moved", longTTL)
	handOver := func(name string, l *holdfast.Lease) {
		t.Helper()
		if err := l.Extend(t.Context(), time.Hour); err != nil {
			t.Errorf("%s: Extend: %v", name, err)
		}
		if _, err := b.Mutex(name, nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrHeld) {
			t.Fatalf("%s: TryLock: %v, want ErrHeld", name, err)
		}
		ce.unlock(l)
		ce.checkIncreasing(l.Token(), ce.nextToken(b, name))
	}
	m := c.StartMove(ce.prefix, ce.otherMaster(ce.prefix))
	m.MigrateKeys()
	handOver("ask", ask)
	ce.nextToken(a, "new")
	m.MigrateKeys()
	m.Finish()
	handOver("moved", moved)
}

// askingGate delays the first request for key that follows an ASK redirect, until
// resume is closed.
type askingGate struct {
	key     any
	reached atomic.Bool
	resume  chan struct{}
}

func (*askingGate) DialHook(next redis.DialHook) redis.DialHook          { return next }
func (*askingGate) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }

func (g *askingGate) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		if cmds[0].Name() == "asking" && slices.Contains(cmds[1].Args(), g.key) && !g.reached.Swap(true) {
			<-g.resume
		}
		return next(ctx, cmds)
	}
}

// TestStaleAskRedirect delays an acquire that follows an ASK redirect until the slot has
// moved back and has begun to move again. The target node has no lock, but must not
// grant it to a second holder.
func TestStaleAskRedirect(t *testing.T) {
	t.Parallel()
	for replicas := range 2 {
		t.Run(fmt.Sprint("replicas=", replicas), func(t *testing.T) {
			t.Parallel()
			c := redistest.StartCluster(t, redistest.Spec{})
			ce := newClusterEnv(t, c)
			ce.prefix = "{app}:"
			gate := &askingGate{key: ce.key("k"), resume: make(chan struct{})}
			rdb := redis.NewClusterClient(&redis.ClusterOptions{Addrs: c.Addrs(), ReadTimeout: testutil.Timeout})
			defer rdb.Close()
			rdb.OnNewNode(func(node *redis.Client) { node.AddHook(gate) })
			store, err := redisstore.NewStore(rdb, &redisstore.Options{Prefix: ce.prefix, NoRestartPause: true, Replicas: replicas, ReplicasTimeout: time.Duration(replicas) * waitTimeout})
			if err != nil {
				t.Fatal(err)
			}
			defer store.Close(t.Context())

			c.Do("HSET", ce.key("k"), "holder:1", 1)
			source, target := c.Master(ce.prefix), ce.otherMaster(ce.prefix)
			move := c.StartMove(ce.prefix, target)
			move.MigrateKeys()
			result := async(func() error {
				_, err := store.Try(t.Context(), driver.Request{Name: "k", Kind: driver.Mutex, Owner: "late:1", TTL: time.Hour})
				return err
			})
			testutil.Eventually(t, "the acquire is redirected", gate.reached.Load)
			move.Finish()
			c.Move(ce.prefix, source)
			c.StartMove(ce.prefix, target)
			close(gate.resume)

			if err := testutil.Receive(t, "the result of Try", result); !errors.Is(err, driver.ErrUnknown) {
				t.Errorf("Try of a held lock returned %v, want ErrUnknown", err)
			}
		})
	}
}
