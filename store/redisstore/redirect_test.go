package redisstore_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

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

// An acquire follows an ASK redirect so late that the slot has moved back, and has
// begun to move again. The target node has no lock, but must not make a second holder.
func TestStaleAskRedirect(t *testing.T) {
	t.Parallel()
	for replicas := range 2 {
		t.Run(fmt.Sprint("replicas=", replicas), func(t *testing.T) {
			t.Parallel()
			c := redistest.StartCluster(t, redistest.Spec{})
			f := &field{newSite(t, c.Nodes[0], redisstore.HashLayout), c}
			f.cluster, f.prefix = true, "{app}:"
			gate := &askingGate{key: f.key("k"), resume: make(chan struct{})}
			rdb := redis.NewClusterClient(&redis.ClusterOptions{Addrs: c.Addrs(), ReadTimeout: testutil.Timeout})
			defer rdb.Close()
			rdb.OnNewNode(func(node *redis.Client) { node.AddHook(gate) })
			store, err := redisstore.NewStore(rdb, &redisstore.Options{Prefix: f.prefix, Replicas: replicas, ReplicasTimeout: time.Duration(replicas) * limit})
			if err != nil {
				t.Fatal(err)
			}
			defer store.Close(t.Context())

			c.Do("HSET", f.key("k"), "holder:1", 1)
			source, target := c.Master(f.prefix), f.other(f.prefix)
			move := c.StartMove(f.prefix, target)
			move.Keys()
			result := begin(func() error {
				_, err := store.Try(t.Context(), driver.Request{Name: "k", Kind: driver.Mutex, Owner: "late:1", TTL: time.Hour})
				return err
			})
			testutil.Eventually(t, "the acquire is redirected", gate.reached.Load)
			move.Finish()
			c.Move(f.prefix, source)
			c.StartMove(f.prefix, target)
			close(gate.resume)

			if err := testutil.Receive(t, "the result of Try", result); !errors.Is(err, driver.ErrUnknown) {
				t.Errorf("Try of a held lock returned %v, want ErrUnknown", err)
			}
		})
	}
}
