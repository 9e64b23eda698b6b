//go:build soak

package packages

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// TestRelease builds a release for this system and tries each of its files.
func TestRelease(t *testing.T) {
	for _, tool := range []string{"git", "make", "dpkg", "rpm", "man", "python3", "npm"} {
		testutil.NeedCommand(t, tool)
	}
	dir, commit := t.TempDir(), lastCommit(t)
	run(t, checkout, []string{"RELEASE_DIR=" + dir, "VERSION="}, "make", "release", "SYSTEMS=linux/"+runtime.GOARCH)
	if got := run(t, dir, []string{"LC_ALL=C"}, "sha256sum", "--check", "SHA256SUMS"); strings.Count(got, ": OK") != 7 {
		t.Errorf("checksums:\n%s\nwant those of an archive, its SBOM and five packages", got)
	}
	archive, deb, rpm := find(t, dir, "*.tar.gz"), find(t, dir, "*.deb"), find(t, dir, "*.rpm")

	t.Run("archive", func(t *testing.T) {
		dir := t.TempDir()
		run(t, dir, nil, "tar", "-xzf", archive)
		for _, name := range []string{"LICENSE", "README.md", "man/holdfast-run.1.gz", "completions/_holdfast"} {
			find(t, dir, "*/"+name)
		}
		licenses, err := os.ReadFile(find(t, dir, "*/THIRD_PARTY_LICENSES"))
		servertest.Check(t, err)
		program := find(t, dir, "*/holdfast")
		sbom := readFile(t, strings.TrimSuffix(archive, "tar.gz")+"cdx.json")
		for line := range strings.Lines(run(t, dir, nil, "go", "version", "-m", program)) {
			f := strings.Fields(line)
			if f[0] == "dep" && !strings.HasPrefix(f[1], module) && !strings.Contains(string(licenses), f[1]+"@"+f[2]) {
				t.Errorf("the license of %s is missing", f[1])
			}
			if f[0] == "dep" && !strings.HasPrefix(f[1], module) && !strings.Contains(sbom, "pkg:golang/"+f[1]+"@"+f[2]) {
				t.Errorf("the SBOM lacks %s", f[1])
			}
			if strings.Contains(line, "md2man") {
				t.Error("the command links the generator of the man pages")
			}
		}
		checkCommand(t, program, commit)
		checkVersions(t, program)
		checkManual(t, filepath.Dir(program))
	})
	t.Run("clients", func(t *testing.T) { checkClients(t, find(t, dir, "*.whl"), dir, archive, commit) })
	t.Run("deb", func(t *testing.T) {
		root := installDeb(t, deb)
		checkCommand(t, filepath.Join(root, "usr/bin/holdfast"), commit)
		share := filepath.Join(root, "usr/share")
		if page := run(t, root, nil, "man", "-M", filepath.Join(share, "man"), "holdfast", "serve"); !strings.Contains(page, "--allow-revoke") {
			t.Errorf("man holdfast serve:\n%s", page)
		}
		run(t, share, nil, "bash", "-c", "source bash-completion/completions/holdfast && complete -p holdfast")
		checkManual(t, filepath.Join(share, "doc/holdfast"))
		documented := regexp.MustCompile(`/usr/\S+\.sh`).FindString(readFile(t, checkout+"/docs/stores/sentinel.md"))
		checkFailoverScript(t, filepath.Join(root, documented))
		find(t, share, "zsh/vendor-completions/_holdfast")
		find(t, share, "fish/vendor_completions.d/holdfast.fish")
	})
	t.Run("rpm", func(t *testing.T) {
		root := t.TempDir()
		run(t, root, nil, "dpkg", "--extract", deb, root)
		want := digests(run(t, root, nil, "find", "usr", "-type", "f", "-printf", "%m ", "-exec", "sha256sum", "{}", ";"))
		list := run(t, root, nil, "rpm", "--dbpath", t.TempDir(), "-qp", "--qf", `[%{FILEMODES:octal} %{FILEDIGESTS} %{FILENAMES}\n]`, rpm)
		// The distributions differ in where zsh looks.
		got := digests(strings.ReplaceAll(list, "zsh/site-functions", "zsh/vendor-completions"))
		if len(got) == 0 || !maps.Equal(got, want) {
			t.Errorf("the rpm has\n%v\nand the deb has\n%v", got, want)
		}
	})
}

// checkManual checks that dir has all pages and pictures, the failover script, and whatever the README links to.
func checkManual(t *testing.T, dir string) {
	names := strings.Fields(run(t, checkout, nil, "git", "ls-files", "docs", "monitor/prommonitor/alerts.yml", "store/*.md", "test/README.md", "examples/*README.md", "examples/haproxy", "scheduler/*README.md"))
	readme, err := os.ReadFile(filepath.Join(dir, "README.md"))
	servertest.Check(t, err)
	for _, link := range regexp.MustCompile(`\]\(([^:#)]+)[#)]`).FindAllSubmatch(readme, -1) {
		names = append(names, string(link[1]))
	}
	for _, name := range names {
		find(t, dir, name)
	}
	checkFailoverScript(t, filepath.Join(dir, failoverScript))
}

const failoverScript = "scripts/sentinel-failover.sh"

// checkFailoverScript checks that a file is the script that test/clients runs, and is executable.
func checkFailoverScript(t *testing.T, name string) {
	if readFile(t, name) != readFile(t, filepath.Join(checkout, failoverScript)) {
		t.Errorf("%s differs from %s", name, failoverScript)
	}
	if out, err := exec.Command(name).CombinedOutput(); !strings.HasPrefix(string(out), "usage:") {
		t.Errorf("%s without arguments: %v\n%s", name, err, out)
	}
}

// digests returns the permissions and the digest of each file in lines of the form
// MODE DIGEST PATH. Directories have no digest.
func digests(list string) map[string]string {
	files := map[string]string{}
	for line := range strings.Lines(list) {
		if f := strings.Fields(line); len(f) == 3 {
			files[strings.TrimPrefix(f[2], "/")] = f[0][len(f[0])-3:] + " " + f[1]
		}
	}
	return files
}

// installDeb installs a package until the test ends, and returns the root of its files. That is
// the system's own root if the test may write there and would replace nothing.
func installDeb(t *testing.T, deb string) (root string) {
	root = "/"
	dpkg := []string{"dpkg", "--path-include=*"} // Containers often exclude the man pages.
	_, missing := os.Lstat("/usr/bin/holdfast")
	if os.Geteuid() != 0 || missing == nil || exec.Command("dpkg", "--status", "holdfast").Run() == nil {
		root = t.TempDir()
		servertest.Check(t, os.MkdirAll(filepath.Join(root, "var/lib/dpkg"), 0o755))
		dpkg = append(dpkg, "--root", root, "--force-not-root", "--force-bad-path", "--log", filepath.Join(root, "log"))
	}
	t.Cleanup(func() {
		run(t, root, nil, append(dpkg, "--purge", "holdfast")...)
		if _, err := os.Lstat(filepath.Join(root, "usr/bin/holdfast")); err == nil {
			t.Error("the command remains after the package was removed")
		}
	})
	t.Logf("installing into %s", root)
	run(t, root, nil, append(dpkg, "--install", deb)...)
	return root
}

// find returns the one file in dir that matches pattern.
func find(t *testing.T, dir, pattern string) string {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, pattern))
	if len(names) != 1 {
		t.Fatalf("files that match %s: %q, %v; want one", pattern, names, err)
	}
	return names[0]
}
