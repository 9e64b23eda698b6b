package docs

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestCitedTestsExist checks each test name that a page gives in backquotes. A
// conformance rule is cited as TestConformance/PROMISE/RULE, and a command script
// as FILE.txt.
func TestCitedTestsExist(t *testing.T) {
	tests, rules, scripts := testNames(t), suiteRules(t), files(t, "*.txt")
	for i, s := range scripts {
		scripts[i] = path.Base(s)
	}
	name := regexp.MustCompile("`((?:Test|Fuzz|Example)[A-Za-z0-9_]*(?:/[^`]*)?|[a-z0-9_-]+\\.txt)`")
	for _, doc := range files(t, "*.md") {
		for _, m := range name.FindAllStringSubmatch(read(t, doc), -1) {
			top, rest, _ := strings.Cut(m[1], "/")
			switch {
			case strings.HasSuffix(top, ".txt"):
				if !slices.Contains(scripts, top) {
					t.Errorf("%s: unknown script %s", doc, top)
				}
			case !slices.Contains(tests, top):
				t.Errorf("%s: unknown test %s", doc, top)
			case top == "TestConformance" && !slices.Contains(rules, rest):
				t.Errorf("%s: the suite has no rule %s", doc, rest)
			}
		}
	}
}

// testNames returns the test functions of the module.
func testNames(t *testing.T) []string {
	t.Helper()
	function := regexp.MustCompile(`(?m)^func ((?:Test|Fuzz|Example)\w*)\(`)
	var names []string
	for _, name := range files(t, "*_test.go") {
		for _, m := range function.FindAllStringSubmatch(read(t, name), -1) {
			names = append(names, m[1])
		}
	}
	return names
}

// suiteRules returns the valid ways to cite the conformance suite: PROMISE,
// PROMISE/* and PROMISE/RULE.
func suiteRules(t *testing.T) []string {
	t.Helper()
	promise := regexp.MustCompile(`promise\{"([a-z]+)", \[\]rule\{`)
	rule := regexp.MustCompile(`(?m)^\t\{"([a-z-]+)",`)
	rules := []string{""}
	for _, name := range files(t, "*.go") {
		if path.Base(path.Dir(name)) != "drivertest" {
			continue
		}
		source := read(t, name)
		for _, m := range promise.FindAllStringSubmatch(source, -1) {
			rules = append(rules, m[1], m[1]+"/*")
			for _, r := range rule.FindAllStringSubmatch(source, -1) {
				rules = append(rules, m[1]+"/"+r[1])
			}
		}
	}
	if len(rules) < 20 {
		t.Fatalf("only %d rules were found; update the patterns to match driver/drivertest", len(rules))
	}
	return rules
}

// TestGuaranteesHaveTests checks that test/README.md has a row for each promise and
// fault in guarantees.md, under the same heading, and none that has been removed.
func TestGuaranteesHaveTests(t *testing.T) {
	claims, tested := claimsIn(read(t, "docs/reference/guarantees.md")), claimsIn(read(t, "test/README.md"))
	if len(claims) == 0 {
		t.Fatal("no promises or faults were found; update claimsIn to match the tables")
	}
	for _, c := range claims {
		if !slices.Contains(tested, c) {
			t.Errorf("test/README.md has no row for %q", c)
		}
	}
	for _, c := range tested {
		if !slices.Contains(claims, c) {
			t.Errorf("docs/reference/guarantees.md has no row for %q", c)
		}
	}
}

// claimsIn returns "HEADING: FIRST CELL" for each row in the tables of promises and faults.
func claimsIn(doc string) []string {
	link := regexp.MustCompile(`\[([^]]*)\]\([^)]*\)`)
	var claims []string
	var heading string
	for block := range strings.SplitSeq(link.ReplaceAllString(doc, "$1"), "\n\n") {
		switch {
		case strings.HasPrefix(block, "#"):
			heading = strings.TrimLeft(block, "# ")
		case strings.HasPrefix(block, "| Promise |"), strings.HasPrefix(block, "| Fault |"):
			for _, row := range strings.Split(strings.TrimSpace(block), "\n")[2:] {
				claims = append(claims, heading+":"+strings.TrimRight(strings.Split(row, "|")[1], " "))
			}
		}
	}
	return claims
}

// TestWeaknesses checks that driver/README.md lists each driver.Weakness with the
// conformance rules that it skips.
func TestWeaknesses(t *testing.T) {
	doc, suite := read(t, "driver/README.md"), read(t, "driver/drivertest/weak.go")
	constant := regexp.MustCompile(`(?m)^\t([A-Z]\w+) +Weakness = "(.*)"`)
	found := constant.FindAllStringSubmatch(read(t, "driver/profile.go"), -1)
	if len(found) == 0 {
		t.Fatal("no weaknesses were found; update the pattern to match driver/profile.go")
	}
	for _, m := range found {
		start := "| `" + m[1] + "` | " + m[2] + " |"
		_, rest, ok := strings.Cut(doc, start)
		if !ok {
			t.Errorf("driver/README.md has no row that starts with %s", start)
			continue
		}
		row, _, _ := strings.Cut(rest, "\n")
		skipped := regexp.MustCompile(`driver\.` + m[1] + `:\s+(nil|\{[^}]*\})`).FindString(suite)
		want, got := quoted(skipped, `"`), quoted(row, "`")
		if !slices.Equal(want, got) {
			t.Errorf("driver/README.md: %s skips %v, want %v", m[1], got, want)
		}
	}
}

// quoted returns the quoted rule names in s.
func quoted(s, quote string) []string {
	var found []string
	for _, m := range regexp.MustCompile(quote+`([a-z]+/[a-z*-]+)`+quote).FindAllStringSubmatch(s, -1) {
		found = append(found, m[1])
	}
	return found
}

// storeRows maps a directory to the rows of json.md that must list its checks. The checks of all
// other directories must be exactly those of the other rows.
var storeRows = map[string][]string{
	"store/internal/sqlstore":       {"PostgreSQL", "MySQL"},
	"store/internal/sqlstore/locks": {"PostgreSQL", "MySQL"},
	"store/postgresstore":           {"PostgreSQL"},
	"store/mysqlstore":              {"MySQL"},
	"store/zkstore":                 {"ZooKeeper"},
	"store/etcdstore":               {"etcd"},
	"store/kvstore":                 {"Kubernetes", "S3", "MongoDB"},
	"store/k8sstore":                {"Kubernetes"},
	"store/s3store":                 {"S3"},
	"store/mongostore":              {"MongoDB"},
}

// TestDoctorChecks checks that json.md lists the checks in the code.
func TestDoctorChecks(t *testing.T) {
	_, table, _ := strings.Cut(read(t, "docs/reference/json.md"), "## The doctor's checks")
	table, _, _ = strings.Cut(table, "\n#")
	listed := map[string][]string{}
	for _, row := range regexp.MustCompile(`(?m)^\| (.*?) \| (.*) \|$`).FindAllStringSubmatch(table, -1) {
		for _, m := range regexp.MustCompile("`([a-z-]+)`").FindAllStringSubmatch(row[2], -1) {
			listed[row[1]] = append(listed[row[1]], m[1])
		}
	}
	check := regexp.MustCompile(`Check(?::| =) +"([a-z-]+)"`)
	checks := map[string]bool{}
	for _, name := range files(t, "*.go") {
		if !strings.HasSuffix(name, "_test.go") && !strings.HasPrefix(name, "cmd/holdfast/internal/cli/") {
			for _, m := range check.FindAllStringSubmatch(read(t, name), -1) {
				rows := storeRows[path.Dir(name)]
				if rows == nil {
					checks[m[1]] = true
				}
				for _, row := range rows {
					if !slices.Contains(listed[row], m[1]) {
						t.Errorf("docs/reference/json.md does not list the check %s for %s", m[1], row)
					}
				}
			}
		}
	}
	named := map[string]bool{}
	for _, name := range slices.Concat(listed["All stores"], listed["SQLite"], listed["Redis"], listed["Redlock"]) {
		named[name] = true
	}
	if len(checks) == 0 || !maps.Equal(checks, named) {
		t.Errorf("docs/reference/json.md lists %v, want %v", slices.Sorted(maps.Keys(named)), slices.Sorted(maps.Keys(checks)))
	}
}

// TestDependencies checks that CONTRIBUTING.md and test/README.md together list
// exactly the direct requirements of the modules in go.work.
func TestDependencies(t *testing.T) {
	required := map[string]bool{}
	line := regexp.MustCompile(`(?m)^(?:require|\t) *([\w./-]+) v\S+$`)
	for _, use := range regexp.MustCompile(`(?m)^\t(\..*)$`).FindAllStringSubmatch(read(t, "go.work"), -1) {
		for _, m := range line.FindAllStringSubmatch(read(t, path.Join(use[1], "go.mod")), -1) {
			if !strings.HasPrefix(m[1], "github.com/holdfast-go/") {
				required["| "+m[1]+" |"] = true
			}
		}
	}
	row := regexp.MustCompile(`(?m)^\| [\w./-]+\.[\w./-]+ \|`)
	_, ofTests, _ := strings.Cut(read(t, "test/README.md"), "## Dependencies of the tests")
	_, ofPrograms, _ := strings.Cut(read(t, "CONTRIBUTING.md"), "## Modules")
	for _, r := range row.FindAllString(ofPrograms+ofTests, -1) {
		if !required[r] {
			t.Errorf("%s is listed as a dependency, but no module requires it directly", r)
		}
		delete(required, r)
	}
	for r := range required {
		t.Errorf("neither CONTRIBUTING.md nor test/README.md has a row that starts with %s", r)
	}
}
