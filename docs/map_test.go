package docs

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// ARCHITECTURE.md names every package of the product, and only files that exist.
func TestMap(t *testing.T) {
	var quoted []string
	for _, m := range regexp.MustCompile("`([\\w./]+)`").FindAllStringSubmatch(read(t, "ARCHITECTURE.md"), -1) {
		quoted = append(quoted, m[1])
	}
	endsWith := func(name, suffix string) bool { return strings.HasSuffix("/"+name, "/"+suffix) }
	exempt := regexp.MustCompile(`^(\.$|docs|scripts|interop/|test/)|/test(util/|hook)`)
	sources := files(t, "*.go")
	seen := map[string]bool{}
	for _, name := range sources {
		dir := path.Dir(name)
		if seen[dir] || exempt.MatchString(dir) {
			continue
		}
		seen[dir] = true
		if !slices.ContainsFunc(quoted, func(q string) bool { return endsWith(dir, q) }) {
			t.Errorf("ARCHITECTURE.md does not name the package %s", dir)
		}
	}
	for _, q := range quoted {
		if path.Ext(q) == ".go" && !slices.ContainsFunc(sources, func(name string) bool { return endsWith(name, q) }) {
			t.Errorf("ARCHITECTURE.md names %s, which does not exist", q)
		}
	}
}
