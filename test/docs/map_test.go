package docs

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// quotedIn returns the names that a page has in code font.
func quotedIn(t *testing.T, page string) (quoted []string) {
	for _, m := range regexp.MustCompile("`([\\w./]+)`").FindAllStringSubmatch(read(t, page), -1) {
		quoted = append(quoted, m[1])
	}
	return quoted
}

// Every package of the product is named in ARCHITECTURE.md or in the README of a folder above it.
// ARCHITECTURE.md names only files that exist.
func TestMap(t *testing.T) {
	quoted, readmes := quotedIn(t, "ARCHITECTURE.md"), files(t, "README.md")
	endsWith := func(name, suffix string) bool { return strings.HasSuffix("/"+name, "/"+suffix) }
	exempt := regexp.MustCompile(`^(\.$|scripts|interop/|test/)|/testhook`)
	sources := files(t, "*.go")
	seen := map[string]bool{}
	for _, name := range sources {
		dir := path.Dir(name)
		if seen[dir] || exempt.MatchString(dir) {
			continue
		}
		seen[dir] = true
		named := slices.Clone(quoted)
		for _, readme := range readmes {
			if strings.HasPrefix(dir, path.Dir(readme)+"/") {
				named = append(named, quotedIn(t, readme)...)
			}
		}
		if !slices.ContainsFunc(named, func(q string) bool { return endsWith(dir, q) }) {
			t.Errorf("neither ARCHITECTURE.md nor a README names the package %s", dir)
		}
	}
	for _, q := range quoted {
		if path.Ext(q) == ".go" && !slices.ContainsFunc(sources, func(name string) bool { return endsWith(name, q) }) {
			t.Errorf("ARCHITECTURE.md names %s, which does not exist", q)
		}
	}
}
