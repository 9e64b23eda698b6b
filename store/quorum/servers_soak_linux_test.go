//go:build soak

package quorum_test

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// TestServersCutOff is TestServersAway with two servers to which, and from which,
// the kernel drops all packets.
func TestServersCutOff(t *testing.T) {
	t.Parallel()
	if !redistest.Isolated(t) {
		return
	}
	redistest.Network(t)
	f := newFleet(t, 5, time.Hour, redistest.Spec{})
	c, other := f.client(machine{}), f.client(machine{})
	terms := &holdfast.MutexOptions{TTL: 10 * time.Minute}
	f.unlock(f.lock(c, "first", terms))
	f.unlock(f.lock(other, "first", terms))
	for _, s := range f.two() {
		s.CutOff(t)
	}
	f.works(c, other, 50, terms)
}
