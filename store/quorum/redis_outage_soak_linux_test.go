//go:build soak

package quorum_test

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// This is TestRedisMinorityDown with the kernel dropping all packets to and from two servers.
func TestRedisMinorityPartitioned(t *testing.T) {
	t.Parallel()
	if !redistest.Isolated(t) {
		return
	}
	redistest.SetUpLoopback(t)
	q := newRedisQuorum(t, 5, time.Hour, redistest.Spec{})
	c, other := q.client(clientConfig{}), q.client(clientConfig{})
	opts := &holdfast.MutexOptions{TTL: 10 * time.Minute}
	q.unlock(q.lock(c, "first", opts))
	q.unlock(q.lock(other, "first", opts))
	for _, s := range q.pickTwo() {
		s.Blackhole(t)
	}
	q.alternate(c, other, 50, opts)
}
