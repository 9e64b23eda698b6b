package interop

import (
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// Redisson and Holdfast exclude and wake each other in a Redis Cluster, where both
// publish to a single shard.
func TestRedissonInCluster(t *testing.T) {
	eachRedisson(t, func(p pair) {
		c := redistest.SharedCluster(p)
		nodes := strings.Join(c.Addrs(), ",")
		p.redis = c.Master(p.key)
		theirs, our := p.peer.Start(p, nodes), holdfastPeer("redis+cluster", "").Start(p, nodes)
		p.checkWokenByMessage(theirs, our, "SPUBLISH")
		p.checkWokenByMessage(our, theirs, "SPUBLISH")
	})
}
