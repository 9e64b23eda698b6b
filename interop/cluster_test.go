package interop

import (
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// TestRedissonInCluster: in a Redis Cluster, too, Redisson and Holdfast keep each
// other out and wake each other, though both tell one node alone.
func TestRedissonInCluster(t *testing.T) {
	eachRedisson(t, func(p pair) {
		c := redistest.SharedCluster(p)
		nodes := strings.Join(c.Addrs(), ",")
		p.redis = c.Master(p.key)
		theirs, our := p.peer.Start(p, nodes), ours("redis+cluster", "").Start(p, nodes)
		p.wakes(theirs, our, "SPUBLISH")
		p.wakes(our, theirs, "SPUBLISH")
	})
}
