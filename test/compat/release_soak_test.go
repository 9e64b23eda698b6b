//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// latest is the release whose clients must exclude the current ones.
var latest = releases[len(releases)-1]

// built has the results of once, by name.
var built sync.Map

// once returns the path that create returned when it was first called for that name.
func once(tb testing.TB, name string, create func(testing.TB) string) string {
	tb.Helper()
	get, _ := built.LoadOrStore(name, servertest.Once(create))
	return get.(func(testing.TB) string)(tb)
}

// tree returns a directory with the source of v. The programs in test/compat are the current ones,
// apart from agent, which uses internal packages.
func (v version) tree(t *testing.T) string {
	t.Helper()
	if v == current {
		return moduleRoot
	}
	return once(t, string(v), func(tb testing.TB) string {
		tree := servertest.SourceTree(tb, commits[v])
		dir := filepath.Join(tree, "test", "compat")
		for _, folder := range []string{"contender", "fencer", "internal", "jobber", "sharder", "ticker"} {
			must(tb, os.RemoveAll(filepath.Join(dir, folder)))
			must(tb, os.CopyFS(filepath.Join(dir, folder), os.DirFS(folder)))
		}
		return tree
	})
}

// program compiles a program against v.
func (v version) program(t *testing.T, dir string) string {
	t.Helper()
	tree := v.tree(t)
	return once(t, string(v)+dir, func(tb testing.TB) string { return build(tb, tree, dir) })
}

func (v version) command(t *testing.T) string {
	t.Helper()
	if v == current {
		return currentCommand(t)
	}
	return v.program(t, "./cmd/holdfast")
}
