//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"slices"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// Waiters of both versions choose the same node and key for their line, and each gets the lock.
// No fixture can show that, because the node depends on the servers' addresses.
func TestMixedLineOnRedlock(t *testing.T) {
	t.Parallel()
	s := quorumKind.start(t)
	old, upgraded := cli{latest.command(t), s.url}, cli{current.command(t), s.url}
	holder := old.hold(t, "job")
	var waiters []*process
	for _, c := range []cli{old, upgraded, old, upgraded} {
		waiters = append(waiters, c.start(t, "run job -- true"))
		hasAll := func(node *redistest.Server) bool {
			return node.Do("ZCARD", "app:{app:job}:hf:line") == int64(len(waiters))
		}
		testutil.Eventually(t, "all waiters are in one line", func() bool { return slices.ContainsFunc(s.servers, hasAll) })
	}
	holder.release(t)
	for _, p := range waiters {
		p.wait(t, 0)
	}
}
