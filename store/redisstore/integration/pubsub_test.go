package integration

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// TestPublishModes checks that a release in a cluster is published on the sharded
// channel, which newer Redisson versions use. With publish=both it is also published on
// the global channel, which older versions use.
func TestPublishModes(t *testing.T) {
	onCluster(t, redistest.SharedCluster(t), func(ce *clusterEnv) {
		for _, publish := range []string{"auto", "both"} {
			name := ce.nameOnNode(publish, ce.cluster.Nodes[0])
			sharded := ce.subscribe(ce.cluster.Nodes[0], (*redis.Client).SSubscribe, name)
			global := ce.subscribe(ce.cluster.Nodes[4], (*redis.Client).Subscribe, name) // a replica of another master
			ce.unlock(ce.lock(ce.open("publish="+publish), name, nil))
			ce.cluster.Nodes[0].Do("PUBLISH", ce.channel(name), "end")
			want := []string{"end"}
			if publish == "both" {
				want = []string{"0", "end"}
			}
			if got := ce.receiveUntil(global, "end"); !slices.Equal(got, want) {
				ce.Errorf("publish=%s: the global subscriber received %q, want %q", publish, got, want)
			}
			ce.cluster.Nodes[0].Do("SPUBLISH", ce.channel(name), "end")
			if got := ce.receiveUntil(sharded, "end"); !slices.Equal(got, []string{"0", "end"}) {
				ce.Errorf("publish=%s: the sharded subscriber received %q, want one release", publish, got)
			}
		}
	})
}

// subscribe subscribes to a lock's release channel on node.
func (ce *clusterEnv) subscribe(node *redistest.Server, subscribe func(*redis.Client, context.Context, ...string) *redis.PubSub, name string) *redis.PubSub {
	ce.Helper()
	rdb := redis.NewClient(&redis.Options{Addr: node.Addr(), ReadTimeout: waitTimeout})
	sub := subscribe(rdb, waitContext(ce), ce.channel(name))
	ce.Cleanup(func() { _, _ = sub.Close(), rdb.Close() })
	if _, err := sub.Receive(waitContext(ce)); err != nil {
		ce.Fatal(err)
	}
	return sub
}

// receiveUntil returns the messages up to and including last.
func (ce *clusterEnv) receiveUntil(sub *redis.PubSub, last string) (messages []string) {
	ce.Helper()
	for !slices.Contains(messages, last) {
		m, err := sub.ReceiveMessage(waitContext(ce))
		if err != nil {
			ce.Fatal(err)
		}
		messages = append(messages, m.Payload)
	}
	return messages
}

// TestClusterWithoutShardedPubSub checks that releases use global pub/sub if sharded
// pub/sub is unavailable, as before Redis 7.
func TestClusterWithoutShardedPubSub(t *testing.T) {
	t.Parallel()
	c := redistest.SharedCluster(t)
	ce := newClusterEnv(t, c)
	_, address := newClusterUser(t, c, strings.Fields("~* &* +@all -pubsub|shardnumsub -spublish -ssubscribe"))
	address += "?prefix=" + ce.prefix
	ce.checkHandoff(openURL(t, address), openURL(t, address), func(node *redistest.Server, name string) bool {
		return node.Do("PUBSUB", "NUMSUB", ce.channel(name)).([]any)[1] == int64(1)
	})
}

// TestWakeOnEitherChannel checks that, with publish=both, either a global or a sharded
// notification wakes a waiter.
func TestWakeOnEitherChannel(t *testing.T) {
	t.Parallel()
	c := redistest.SharedCluster(t)
	ce := newClusterEnv(t, c)
	locks := ce.open("publish=both")
	for _, command := range []string{"PUBLISH", "SPUBLISH"} {
		name := ce.nameOnNode(command, c.Nodes[0])
		ce.putLock(name, redissonOwner, 2*waitTimeout)
		got := async(func() error { return locks.Do(waitContext(ce), name, noop) })
		testutil.Eventually(ce, "the waiter has both subscriptions", func() bool {
			node := c.Nodes[0]
			return node.Do("PUBSUB", "SHARDNUMSUB", ce.channel(name)).([]any)[1] == int64(1) &&
				node.Do("PUBSUB", "NUMSUB", ce.channel(name)).([]any)[1] == int64(1)
		})
		c.Nodes[0].Do("EVAL", "redis.call('DEL', KEYS[1]) return redis.call(ARGV[1], ARGV[2], '0')", 1, ce.key(name), command, ce.channel(name))
		if err := <-got; err != nil {
			t.Errorf("%s: %v", command, err)
		}
	}
}

// TestReleaseCountsTurns checks that Release reports how often other clients held the
// lock since the previous release. It counts each of their holds once, and none of the
// client's own.
func TestReleaseCountsTurns(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Shared(t), redisstore.HashLayout)
	ours, theirs := e.newStore(), e.newStore()
	for _, store := range []*redisstore.Store{ours, theirs} {
		testhook.Subscribe(store, "k")
	}
	testutil.Eventually(e, "both stores have subscribed", func() bool {
		return e.Do("PUBSUB", "NUMSUB", e.channel("k")).([]any)[1] == int64(2)
	})
	n := 0
	cycle := func(store *redisstore.Store) int {
		n++
		g, err := store.Try(e.Context(), driver.Request{
			Name: "k", Kind: driver.Mutex, Owner: fmt.Sprintf("00000000-0000-4000-8000-000000000000:%d", n),
			TTL: time.Minute, NotAfter: time.Now().Add(time.Minute),
		})
		if err != nil {
			e.Fatal(err)
		}
		r, err := store.Release(e.Context(), g.Hold)
		if err != nil || !r.Freed {
			e.Fatalf("release: %+v, %v", r, err)
		}
		return r.Turns
	}
	cycle(ours)
	for range 3 {
		cycle(theirs)
	}
	turns := 0
	testutil.Eventually(e, "three turns are reported", func() bool { turns += cycle(ours); return turns >= 3 })
	for range 10 {
		turns += cycle(ours)
	}
	if turns != 3 {
		e.Errorf("total Turns = %d, want 3", turns)
	}
}
