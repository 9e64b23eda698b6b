package redisstore_test

import (
	"context"
	"slices"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// Newer versions of Redisson listen to one node of a cluster, older ones hear what
// all nodes pass on. A release is told in the way of the newer ones, or in both.
func TestPublish(t *testing.T) {
	onCluster(t, redistest.SharedCluster(t), func(f *field) {
		for _, publish := range []string{"auto", "both"} {
			name := f.named(publish, f.c.Nodes[0])
			newer := f.listener(f.c.Nodes[0], (*redis.Client).SSubscribe, name)
			older := f.listener(f.c.Nodes[4], (*redis.Client).Subscribe, name) // a replica of another
			f.unlock(f.lock(f.open("publish="+publish), name, nil))
			f.c.Nodes[0].Do("PUBLISH", f.channel(name), "end")
			want := []string{"end"}
			if publish == "both" {
				want = []string{"0", "end"}
			}
			if got := f.upTo(older, "end"); !slices.Equal(got, want) {
				f.Errorf("publish=%s: an older Redisson hears %q, want %q", publish, got, want)
			}
			f.c.Nodes[0].Do("SPUBLISH", f.channel(name), "end")
			if got := f.upTo(newer, "end"); !slices.Equal(got, []string{"0", "end"}) {
				f.Errorf("publish=%s: a newer Redisson hears %q", publish, got)
			}
		}
	})
}

// listener subscribes to the channel of a lock.
func (f *field) listener(node *redistest.Server, how func(*redis.Client, context.Context, ...string) *redis.PubSub, name string) *redis.PubSub {
	f.Helper()
	rdb := redis.NewClient(&redis.Options{Addr: node.Addr()})
	sub := how(rdb, within(f), f.channel(name))
	f.Cleanup(func() { _, _ = sub.Close(), rdb.Close() })
	if _, err := sub.Receive(within(f)); err != nil {
		f.Fatal(err)
	}
	return sub
}

// upTo returns what is heard up to a message.
func (f *field) upTo(sub *redis.PubSub, last string) (heard []string) {
	f.Helper()
	for !slices.Contains(heard, last) {
		m, err := sub.ReceiveMessage(within(f))
		if err != nil {
			f.Fatal(err)
		}
		heard = append(heard, m.Payload)
	}
	return heard
}

// Where servers have no channels of shards, as before Redis 7, all nodes pass releases
// on.
func TestPublishInOlderCluster(t *testing.T) {
	t.Parallel()
	c := redistest.SharedCluster(t)
	f := &field{newSite(t, c.Nodes[0], redisstore.HashLayout), c}
	_, address := newMember(t, c, words("~* &* +@all -pubsub|shardnumsub -spublish -ssubscribe"))
	address += "?prefix=" + f.prefix
	f.handsOn(openURL(t, address), openURL(t, address), func(node *redistest.Server, name string) bool {
		return node.Do("PUBSUB", "NUMSUB", f.channel(name)).([]any)[1] == int64(1)
	})
}

// Who waits is woken by a release of either Redisson.
func TestHearsBoth(t *testing.T) {
	t.Parallel()
	c := redistest.SharedCluster(t)
	s := newSite(t, c.Nodes[0], redisstore.HashLayout)
	s.cluster = true
	f := &field{s, c}
	locks := f.open("publish=both")
	for _, command := range []string{"PUBLISH", "SPUBLISH"} {
		name := f.named(command, c.Nodes[0])
		f.put(name, java, 2*limit)
		got := begin(func() error { return locks.Do(within(f), name, nothingToDo) })
		testutil.Eventually(f, "waiting in both ways", func() bool {
			node := c.Nodes[0]
			return node.Do("PUBSUB", "SHARDNUMSUB", f.channel(name)).([]any)[1] == int64(1) &&
				node.Do("PUBSUB", "NUMSUB", f.channel(name)).([]any)[1] == int64(1)
		})
		c.Nodes[0].Do("EVAL", "redis.call('DEL', KEYS[1]) return redis.call(ARGV[1], ARGV[2], '0')", 1, f.key(name), command, f.channel(name))
		if err := <-got; err != nil {
			t.Errorf("%s: %v", command, err)
		}
	}
}
