package sqlstore

import (
	"go/build"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// A part that imported a later one could reach its owner again.
func TestImportsPointOneWay(t *testing.T) {
	const self = "github.com/holdfast-go/holdfast/store/internal/sqlstore"
	allowed := map[string][]string{
		".":       nil,
		"conns":   nil,
		"send":    {"conns"},
		"erasure": {"send"},
		"wakeup":  {"conns", "send", "erasure"},
		"locks":   {"conns", "send", "erasure", "failover", "wakeup"},

		"failover": {"send"},

		"fakebackend": nil,
		"backendtest": {"locks"},
	}
	files, _ := filepath.Glob("*/*.go")
	for _, file := range files {
		if _, ok := allowed[filepath.Dir(file)]; !ok {
			t.Fatalf("this test does not say what the package of %s may import", file)
		}
	}
	for dir, parts := range allowed {
		pkg, err := build.ImportDir(dir, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, path := range pkg.Imports {
			if part, ok := strings.CutPrefix(path, self+"/"); ok && !slices.Contains(parts, part) {
				t.Errorf("package %s imports %s", pkg.Name, part)
			}
		}
	}
}
