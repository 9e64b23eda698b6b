package docs

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// quotedIn returns the names that a page has in code font, without the "…/" of a shortened path.
func quotedIn(t *testing.T, page string) (quoted []string) {
	for _, m := range regexp.MustCompile("`(?:…/)?([\\w./-]+)`").FindAllStringSubmatch(read(t, page), -1) {
		quoted = append(quoted, m[1])
	}
	return quoted
}

func endsWith(name, suffix string) bool { return strings.HasSuffix("/"+name, "/"+suffix) }

// Every package of the product is named in ARCHITECTURE.md or in the README of a folder above it.
func TestMap(t *testing.T) {
	quoted, readmes := quotedIn(t, "ARCHITECTURE.md"), files(t, "README.md")
	exempt := regexp.MustCompile(`^(\.$|scripts|interop/|test/)|/testhook`)
	seen := map[string]bool{}
	for _, name := range files(t, "*.go") {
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
}

func TestMapsNameOnlyFilesThatExist(t *testing.T) {
	sources := files(t, "*.go", "*.py", "*.ts", "*.sh")
	for _, page := range []string{"ARCHITECTURE.md", "clients/README.md"} {
		for _, q := range quotedIn(t, page) {
			isSource := slices.Contains([]string{".go", ".py", ".ts", ".sh"}, path.Ext(q))
			if isSource && !slices.ContainsFunc(sources, func(name string) bool { return endsWith(name, q) }) {
				t.Errorf("%s names %s, which does not exist", page, q)
			}
		}
	}
}
