//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-go/holdfast/test/testutil/etcdtest"
	"github.com/holdfast-go/holdfast/test/testutil/sample"
	"github.com/holdfast-go/holdfast/test/testutil/zktest"
)

var latest = releases[len(releases)-1]

func releasesSince(v version) []version { return releases[slices.Index(releases, v):] }

// sampleKinds returns the stores on which a test runs with v, out of those that have the
// feature. The latest release gets all of them, and an earlier one a sample of n.
func sampleKinds(t *testing.T, v version, kinds []storeKind, needs feature, n int) []storeKind {
	kinds = slices.DeleteFunc(slices.Clone(kinds), func(k storeKind) bool { return !v.has(k.added) || !k.has(needs) })
	if v == latest {
		return kinds
	}
	return sample.Pick(fmt.Sprint(t.Name(), v, needs), n, kinds)
}

// mutexes is a feature of every store.
const mutexes feature = "mutexes"

// url returns an empty store for a test that needs no access to its data. Such tests can share
// the servers that are slow to start.
func (k storeKind) url(t *testing.T) string {
	switch k.name {
	case "zookeeper":
		return zktest.Shared(t).URL(t) + "?timeout=1m&session_timeout=10m"
	case "etcd":
		return etcdtest.Shared(t).URL(t) + "?timeout=1m"
	}
	return k.start(t).url
}
