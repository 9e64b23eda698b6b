//go:build soak

package packages

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// history returns the versions of the last release and of the builds that might follow it, oldest first.
func history(t *testing.T, root string) []string {
	repo, release := t.TempDir(), lastRelease(t)
	var major int
	_, err := fmt.Sscanf(release, "v%d.", &major)
	servertest.Check(t, err)
	env := []string{
		"GIT_CONFIG_GLOBAL=/dev/null", "GIT_AUTHOR_NAME=a", "GIT_AUTHOR_EMAIL=a@example.com", "GIT_COMMITTER_NAME=a", "GIT_COMMITTER_EMAIL=a@example.com",
		"GIT_AUTHOR_DATE=2030-01-01T00:00:00Z", "ROOT=" + root, fmt.Sprint("NEXT=v", major+1),
	}
	versions := []string{release}
	for _, step := range []string{
		`git init -q; mkdir -p test/compat; cp "$ROOT/test/compat/RELEASES" test/compat; git add .; git config test.day 1; commit`,
		// These share a second, so only chance would order their hashes.
		"commit", "commit", "commit", "commit",
		"echo >>test/compat/RELEASES",
		"git checkout -q .; git tag v0.0.1; commit",
		"git config test.day 2; commit; git rev-parse HEAD >.git/shallow",
		"commit; git tag $NEXT.0.0-rc.1", "commit",
		"echo $NEXT.0.0 hash >>test/compat/RELEASES; commit",
		"commit; git tag $NEXT.9.0", "commit",
		"echo $NEXT.10.0 hash >>test/compat/RELEASES; commit",
	} {
		const commit = "commit() { GIT_COMMITTER_DATE=2030-01-0$(git config test.day)T00:00:00Z git commit -qa --allow-empty -m step; }; "
		script := commit + step + `; "$ROOT/scripts/version.sh"`
		versions = append(versions, run(t, repo, env, "bash", "-ec", script))
	}
	return versions
}

// TestLaterBuildsSortHigher packs a stand-in for the command with the tools of a release, and asks
// each package manager for the order.
func TestLaterBuildsSortHigher(t *testing.T) {
	for _, tool := range []string{"git", "dpkg", "rpm", "python3", "npm"} {
		testutil.NeedCommand(t, tool)
	}
	root, err := filepath.Abs(checkout)
	servertest.Check(t, err)
	versions, work := history(t, root), t.TempDir()
	t.Log(versions)

	source := filepath.Join(work, "source")
	run(t, root, nil, "scripts/clients.sh", "pack", source)
	for _, name := range []string{"holdfast", "LICENSE", "THIRD_PARTY_LICENSES"} {
		servertest.WriteFile(t, work, name, "")
	}
	config, _, _ := strings.Cut(readFile(t, root+"/scripts/nfpm.yaml"), "contents:")
	servertest.WriteFile(t, work, "nfpm.yaml", config)
	run(t, root, []string{"GOBIN=" + work}, "go", "install", regexp.MustCompile(`NFPM=(\S+)`).FindStringSubmatch(readFile(t, root+"/scripts/release.sh"))[1])
	var builds []string
	for _, version := range versions {
		dir, env := t.TempDir(), []string{"VERSION=" + version, "SOURCE_DATE_EPOCH=0", "ARCH=amd64", "MAINTAINER=a", "SYSTEMS=linux/" + runtime.GOARCH}
		run(t, root, env, "python3", "scripts/add_command.py", "linux/"+runtime.GOARCH, source, work, dir)
		for _, format := range []string{"deb", "rpm"} {
			run(t, work, env, "./nfpm", "package", "--packager", format, "--target", dir)
		}
		builds = append(builds, dir)
	}
	// The clients can also be installed from the source, which is newer than the release.
	withSource := slices.Insert(slices.Clone(builds), 1, source)

	t.Run("pip", func(t *testing.T) {
		run(t, work, nil, "python3", "-m", "venv", "venv")
		for _, dir := range withSource {
			version := strings.Split(filepath.Base(find(t, dir, "*.whl")), "-")[1]
			out := run(t, work, nil, "sh", "-c", "venv/bin/"+pipInstall(t, dir))
			if !strings.Contains(out, "Successfully installed") {
				t.Errorf("pip has not upgraded to %s:\n%s", version, out)
			}
		}
	})
	t.Run("npm", func(t *testing.T) {
		npm, err := exec.LookPath("npm")
		servertest.Check(t, err)
		const less = `const [, npm, a, b] = process.argv; console.log(module.constructor.createRequire(fs.realpathSync(npm))("semver").compare(a, b))`
		checkOrder(t, withSource, func(dir string) string {
			return readManifest(t, find(t, dir, "holdfast-[0-9]*.tgz")).Version
		}, func(a, b string) bool { return run(t, work, nil, "node", "-e", less, npm, a, b) == "-1" })
	})
	t.Run("deb", func(t *testing.T) {
		checkOrder(t, builds, func(dir string) string {
			return run(t, dir, nil, "dpkg", "--field", find(t, dir, "*.deb"), "Version")
		}, func(a, b string) bool { return exec.Command("dpkg", "--compare-versions", a, "lt", b).Run() == nil })
	})
	t.Run("rpm", func(t *testing.T) {
		checkOrder(t, builds, func(dir string) string {
			return run(t, dir, nil, "rpm", "--dbpath", t.TempDir(), "-qp", "--qf", "%{EVR}", find(t, dir, "*.rpm"))
		}, func(a, b string) bool {
			return run(t, work, nil, "rpm", "--eval", fmt.Sprintf("%%{lua:print(rpm.vercmp(%q, %q))}", a, b)) == "-1"
		})
	})
}

func checkOrder(t *testing.T, builds []string, version func(dir string) string, less func(a, b string) bool) {
	earlier := version(builds[0])
	for _, dir := range builds[1:] {
		later := version(dir)
		if !less(earlier, later) {
			t.Errorf("%s does not sort after %s", later, earlier)
		}
		earlier = later
	}
}

// pipInstall returns the manual's command for the wheels in dir.
func pipInstall(t *testing.T, dir string) string {
	command := regexp.MustCompile("pip install [^`]*--find-links[^`]*").FindString(readFile(t, checkout+"/docs/install.md"))
	return strings.Replace(command, "build/release", dir, 1)
}
