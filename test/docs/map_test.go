package docs

import (
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// quotedIn returns the names that a page has in code font, without the "…/" of a shortened path.
func quotedIn(t *testing.T, page string) (quoted []string) {
	for _, m := range regexp.MustCompile("`(?:…/)?([\\w./-]+)`").FindAllStringSubmatch(read(t, page), -1) {
		quoted = append(quoted, m[1])
	}
	return quoted
}

func endsWith(name, suffix string) bool { return strings.HasSuffix("/"+name, "/"+suffix) }

// withoutUntrackedFolders drops the files whose folder below root has no file that git tracks.
// It keeps all files if root is not a clone.
func withoutUntrackedFolders(root string, names []string) []string {
	out, err := exec.Command("git", "-C", root, "ls-files", "-z").Output()
	if err != nil || len(out) == 0 {
		return names
	}
	tracked := map[string]bool{}
	for name := range strings.SplitSeq(string(out), "\x00") {
		tracked[path.Dir(name)] = true
	}
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !tracked[path.Dir(name)] })
}

// Every package of the product is named in ARCHITECTURE.md or in the README of a folder above it.
// The programs that a reader of the tutorial has created in the clone are not part of the product.
func TestMap(t *testing.T) {
	quoted, readmes := quotedIn(t, "ARCHITECTURE.md"), files(t, "README.md")
	exempt := regexp.MustCompile(`^(\.$|scripts|interop/|test/|internal/testutil/)|/testhook`)
	seen := map[string]bool{}
	for _, name := range withoutUntrackedFolders("../..", files(t, "*.go")) {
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

func TestMapSkipsUntrackedFoldersOnlyInAClone(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is not installed")
	}
	for _, v := range []string{"GIT_DIR", "GIT_INDEX_FILE", "GIT_WORK_TREE"} { // A git hook sets these.
		t.Setenv(v, "")
		servertest.Check(t, os.Unsetenv(v))
	}
	root, names := t.TempDir(), []string{"store/added.go", "store/new.go", "worker/main.go"}
	servertest.Check(t, os.CopyFS(root, fstest.MapFS{names[0]: {}, names[1]: {}, names[2]: {}}))
	if got := withoutUntrackedFolders(root, names); !slices.Equal(got, names) {
		t.Errorf("outside a clone, the map covers %v, want %v", got, names)
	}
	servertest.Check(t, exec.Command("git", "-C", root, "init").Run())
	servertest.Check(t, exec.Command("git", "-C", root, "add", names[0]).Run())
	if got, want := withoutUntrackedFolders(root, names), names[:2]; !slices.Equal(got, want) {
		t.Errorf("in a clone, the map covers %v, want %v", got, want)
	}
}

func TestMapsNameOnlyFilesThatExist(t *testing.T) {
	sources := files(t, "*.go", "*.py", "*.ts", "*.sh")
	for _, page := range []string{"ARCHITECTURE.md", "clients/README.md", "cmd/holdfast/README.md", "store/README.md"} {
		for _, q := range quotedIn(t, page) {
			isSource := slices.Contains([]string{".go", ".py", ".ts", ".sh"}, path.Ext(q))
			if isSource && !slices.ContainsFunc(sources, func(name string) bool { return endsWith(name, q) }) {
				t.Errorf("%s names %s, which does not exist", page, q)
			}
		}
	}
}
