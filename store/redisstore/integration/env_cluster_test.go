package integration

import (
	"fmt"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// A clusterEnv is a testEnv with access to all nodes of a cluster.
type clusterEnv struct {
	*testEnv
	cluster *redistest.Cluster
}

// newClusterEnv returns an environment with the hash layout whose clients connect
// through the first node of c.
func newClusterEnv(t *testing.T, c *redistest.Cluster) *clusterEnv {
	e := newEnv(t, c.Nodes[0], redisstore.HashLayout)
	e.clustered = true
	return &clusterEnv{e, c}
}

// onCluster runs f on a cluster for each layout.
func onCluster(t *testing.T, c *redistest.Cluster, f func(*clusterEnv)) {
	forEachLayout(t, func(*testing.T) *redistest.Server { return c.Nodes[0] }, func(e *testEnv) {
		e.clustered = true
		f(&clusterEnv{e, c})
	})
}

// nameOnNode returns a lock name that starts with base and hashes to node.
func (ce *clusterEnv) nameOnNode(base string, node *redistest.Server) string {
	ce.Helper()
	for i := range 10_000 {
		if name := fmt.Sprint(base, i); ce.cluster.Master("{"+ce.prefix+name+"}").Addr() == node.Addr() {
			return name
		}
	}
	ce.Fatal("no lock name hashes to ", node.Addr())
	return ""
}

// otherMaster returns a master that does not serve key.
func (ce *clusterEnv) otherMaster(key string) *redistest.Server {
	ce.Helper()
	current := ce.cluster.Master(key)
	for _, s := range ce.cluster.Nodes {
		if s.Addr() != current.Addr() && s.Do("ROLE").([]any)[0] == "master" {
			return s
		}
	}
	ce.Fatal("the cluster has only one master")
	return nil
}

// checkHandoff checks, on each master, that b acquires a lock when a releases it.
// subscribed reports whether b has subscribed to the lock's releases.
func (ce *clusterEnv) checkHandoff(a, b *holdfast.Client, subscribed func(node *redistest.Server, name string) bool) {
	ce.Helper()
	for _, node := range ce.cluster.Nodes[:3] {
		name := ce.nameOnNode("k", node)
		l := ce.lock(a, name, longTTL)
		got := async(func() error { return b.Do(waitContext(ce), name, noop) })
		testutil.Eventually(ce, "the waiter has subscribed", func() bool { return subscribed(node, name) })
		ce.unlock(l)
		if err := <-got; err != nil {
			ce.Error(err)
		}
	}
}

// subscribers counts the sharded subscribers of a lock's native channel.
func (ce *clusterEnv) subscribers(name string) int {
	ce.Helper()
	n, _ := ce.cluster.Master(ce.key(name)).Do("PUBSUB", "SHARDNUMSUB", ce.nativeChannel(name)).([]any)[1].(int64)
	return int(n)
}
