//go:build soak

package packages

import (
	"debug/buildinfo"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

const module = "github.com/holdfast-go/holdfast"

// TestGoInstall installs the checkout's last commit, without the changes since. It would fail
// for a replace directive, or for an embedded file that git or a module's zip file leaves out.
func TestGoInstall(t *testing.T) {
	testutil.NeedCommand(t, "git")
	repo, err := filepath.Abs(checkout)
	servertest.Check(t, err)
	dir, commit := t.TempDir(), lastCommit(t)
	config := filepath.Join(dir, "gitconfig")
	run(t, dir, nil, "git", "config", "--file", config, "url.file://"+repo+".insteadOf", "https://"+module)
	run(t, dir, nil, "git", "config", "--file", config, "safe.directory", "*")

	// The user's module cache serves the dependencies to an empty one. So the module does not
	// stay in a cache, and the installation needs no network.
	run(t, checkout, nil, "go", "mod", "download")
	proxy := filepath.Join(run(t, checkout, nil, "go", "env", "GOMODCACHE"), "cache", "download")
	run(t, dir, []string{
		"GIT_CONFIG_GLOBAL=" + config, "GIT_CONFIG_NOSYSTEM=1", "GIT_ALLOW_PROTOCOL=file",
		"GOPRIVATE=" + module, "GONOPROXY=" + module, "GOPROXY=file://" + proxy, "GOSUMDB=off",
		"GOMODCACHE=" + filepath.Join(dir, "modules"), "GOBIN=" + dir,
		"GOFLAGS=-modcacherw -trimpath", "CGO_ENABLED=0", // as in a release, to share its build cache
	}, "go", "install", module+"/cmd/holdfast@"+commit)
	checkCommand(t, filepath.Join(dir, "holdfast"), commit)
	checkVersions(t, filepath.Join(dir, "holdfast"))
}

// checkVersions checks that the program links the versions that the checkout's tests use.
func checkVersions(t *testing.T, program string) {
	const format = "{{with .Module}}{{if not .Main}}{{.Path}}@{{.Version}}{{end}}{{end}}"
	tested := strings.Fields(run(t, checkout, nil, "go", "list", "-deps", "-f", format, "./cmd/holdfast"))
	slices.Sort(tested)
	tested = slices.Compact(tested)

	info, err := buildinfo.ReadFile(program)
	servertest.Check(t, err)
	var linked []string
	for _, dep := range info.Deps {
		linked = append(linked, dep.Path+"@"+dep.Version)
	}
	slices.Sort(linked)
	if !slices.Equal(linked, tested) {
		t.Errorf("the command links\n%v\nbut the tests use\n%v", linked, tested)
	}
}
