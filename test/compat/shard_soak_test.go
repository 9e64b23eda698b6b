//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/test/testutil"
)

func TestMixedShards(t *testing.T) {
	t.Parallel()
	for _, v := range releasesSince(v040) {
		for _, kind := range sampleKinds(t, v, storeKinds, semaphores, 2) {
			t.Run(string(v)+"/"+kind.name, func(t *testing.T) {
				t.Parallel()
				testMixedShards(t, v, kind.url(t))
			})
		}
	}
}

func testMixedShards(t *testing.T, v version, url string) {
	const shards = 5 // The versions must agree on who gets the remainder.
	dir := t.TempDir()
	join := func(v version, id string) *process {
		return cli{v.program(t, "./test/compat/sharder"), url}.start(t, "", dir, id, fmt.Sprint(shards))
	}
	awaitBalance := func(ids ...string) {
		t.Helper()
		testutil.Eventually(t, "a balance among "+strings.Join(ids, ", "), func() bool {
			held := map[string]int{}
			for i := range shards {
				id, _ := os.Readlink(filepath.Join(dir, fmt.Sprint(i))) // "" for a free shard
				held[id]++
			}
			least := shards / len(ids)
			return len(held) == len(ids) && !slices.ContainsFunc(ids, func(id string) bool { return held[id] < least || held[id] > least+1 })
		})
	}
	a := join(v, "a")
	awaitBalance("a")
	b := join(current, "b")
	awaitBalance("a", "b")
	c := join(v, "c")
	awaitBalance("a", "b", "c")
	a.release(t)
	awaitBalance("b", "c")
	b.release(t)
	awaitBalance("c")
	c.release(t)
}
