package promises

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/test/harness/stores"
)

var (
	caseRow  = regexp.MustCompile(`(?m)^\| (B\d{3}) \|.*$`)
	caseTest = regexp.MustCompile(`(?m)^func (Test(B\d{3})\w*)\(`)
)

// README.md has one row per case, and the row lists every test with that number.
func TestCasesAreListed(t *testing.T) {
	doc, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := map[string]string{}
	for _, m := range caseRow.FindAllStringSubmatch(string(doc), -1) {
		if rows[m[1]] != "" {
			t.Errorf("%s has two rows", m[1])
		}
		rows[m[1]] = m[0]
	}
	for n := 1; n <= 185; n += 2 { // case numbers are odd
		if rows[fmt.Sprintf("B%03d", n)] == "" {
			t.Errorf("B%03d has no row", n)
		}
	}
	tested := map[string]bool{}
	for _, m := range findInTests(t, "../..", caseTest) {
		tested[m[2]] = true
		if !strings.Contains(rows[m[2]], "`"+m[1]+"`") {
			t.Errorf("the row of %s does not list %s", m[2], m[1])
		}
	}
	for number := range rows {
		if !tested[number] {
			t.Errorf("%s has no test", number)
		}
	}
}

// findInTests returns the matches of a pattern in all test files below dir.
func findInTests(t *testing.T, dir string, pattern *regexp.Regexp) (found [][]string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		found = append(found, pattern.FindAllStringSubmatch(string(source), -1)...)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// An exemption with a wrong name would have no effect.
func TestExemptionsNameScenarios(t *testing.T) {
	tests := findInTests(t, ".", regexp.MustCompile(`(?m)^func Test(\w+)`))
	for _, s := range append(stores.Virtual(), stores.Variants()...) {
		for _, key := range append(slices.Collect(maps.Keys(s.Exempt)), s.Only...) {
			name, _, _ := strings.Cut(key, "/")
			if !slices.ContainsFunc(tests, func(m []string) bool { return m[1] == name }) {
				t.Errorf("the fixture of %s names the unknown scenario %s", s.Name, key)
			}
		}
	}
}
