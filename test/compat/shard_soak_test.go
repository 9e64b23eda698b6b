//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

func TestMixedShards(t *testing.T) {
	t.Parallel()
	for _, kind := range withFeature(storeKinds, semaphores) {
		t.Run(kind.name, func(t *testing.T) {
			t.Parallel()
			testMixedShards(t, kind.url(t))
		})
	}
}

func testMixedShards(t *testing.T, url string) {
	const shards = 11 // The versions must agree on who gets the remainder.
	const ttl = 30 * time.Second
	dir := t.TempDir()
	join := func(v version, id string) *process {
		return cli{v.program(t, "./test/compat/sharder"), url}.start(t, "", dir, id, fmt.Sprint(shards), ttl.String())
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
	// Within half of the TTL, a current worker changes the way in which it counts newcomers.
	checkRest := func() {
		t.Helper()
		time.Sleep(ttl / 6)
		before, err := os.Stat(dir)
		must(t, err)
		time.Sleep(ttl / 2)
		if after, err := os.Stat(dir); err != nil || !after.ModTime().Equal(before.ModTime()) {
			t.Errorf("a shard has moved in a settled group (%v)", err)
		}
	}
	a := join(latest, "a")
	awaitBalance("a")
	b := join(current, "b")
	awaitBalance("a", "b")
	checkRest()
	c, d, e := join(latest, "c"), join(current, "d"), join(latest, "e")
	awaitBalance("a", "b", "c", "d", "e")
	checkRest()
	a.release(t)
	d.release(t)
	e.release(t)
	awaitBalance("b", "c")
	b.release(t)
	awaitBalance("c")
	c.release(t)
}
