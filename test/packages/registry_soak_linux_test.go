//go:build soak

package packages

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// step returns the command of the release workflow's step with this name.
func step(t *testing.T, name string) []string {
	var workflow struct {
		Jobs map[string]struct{ Steps []struct{ Name, Run string } }
	}
	servertest.Check(t, yaml.Unmarshal([]byte(readFile(t, checkout+"/.github/workflows/release.yml")), &workflow))
	for _, job := range workflow.Jobs {
		for _, step := range job.Steps {
			if step.Name == name {
				return []string{"bash", "-ec", step.Run}
			}
		}
	}
	t.Fatalf("the workflow has no step %q", name)
	return nil
}

func runStep(t *testing.T, dir string, env []string, name string) {
	t.Helper()
	run(t, dir, env, step(t, name)...)
}

// pythonTools returns a folder with python, twine and pypi-server.
var pythonTools = servertest.Once(func(tb testing.TB) string {
	dir := servertest.Dir(tb)
	run(tb, dir, nil, "python3", "-m", "venv", ".")
	run(tb, dir, nil, "bin/pip", "install", "--quiet", "pypiserver==2.4.2", "trove-classifiers==2026.9.21.13", "twine==7.0.0")
	return dir + "/bin"
})

var verdaccio = servertest.Once(func(tb testing.TB) string {
	dir := servertest.Dir(tb)
	run(tb, dir, nil, "npm", "install", "--prefix", dir, "--ignore-scripts", "verdaccio@6.10.4")
	return dir + "/node_modules/.bin/verdaccio"
})

// startPyPI starts an empty index that knows no other, and returns its URL.
func startPyPI(t *testing.T) string {
	dir, addr := t.TempDir(), servertest.Addr(t)
	servertest.Start(t, &servertest.Process{
		Path: pythonTools(t) + "/pypi-server", Dir: dir, Ready: func() error { return servertest.Listening(addr) },
		Args: []string{"run", "--host", "127.0.0.1", "--port", servertest.Port(addr), "--disable-fallback", "--authenticate", ".", "--passwords", ".", dir},
	})
	return "http://" + addr
}

// startNPM starts an empty registry without an uplink, and returns a file .npmrc that selects it.
func startNPM(t *testing.T) (npmrc string) {
	dir, addr := t.TempDir(), servertest.Addr(t)
	config := servertest.WriteFile(t, dir, "config.yaml", "storage: storage", "max_body_size: 100mb", "uplinks: {}",
		`packages: {"**": {access: $all, publish: $all}}`)
	servertest.Start(t, &servertest.Process{
		Path: verdaccio(t), Args: []string{"--config", config, "--listen", addr}, Dir: dir,
		Ready: func() error { return servertest.Listening(addr) },
	})
	return servertest.WriteFile(t, dir, ".npmrc", "registry=http://"+addr, "//"+addr+"/:_authToken=none", "cache="+dir+"/cache", "audit=false", "update-notifier=false")
}

// npmEnv returns the environment in which the workflow publishes a version to a local registry.
// It names the registry itself, so that no setting of the user can select another.
func npmEnv(t *testing.T, npmrc, version string) []string {
	registry, _, _ := strings.Cut(readFile(t, npmrc), "\n")
	return []string{"npm_config_userconfig=" + npmrc, "npm_config_" + registry, "NPM_CONFIG_REGISTRY=", "GITHUB_REF_NAME=" + version}
}

// buildRelease builds the folder "release" in a new workspace. The commands for other systems are
// empty, because each would take minutes to compile.
func buildRelease(t *testing.T, version string) (workspace string) {
	workspace, systems := t.TempDir(), allSystems(t)
	release, native := workspace+"/release", "linux/"+runtime.GOARCH
	run(t, checkout, nil, "make", "release", "RELEASE_DIR="+release, "VERSION="+version, "SYSTEMS="+native)
	addCommand(t, release, version, os.DevNull, slices.DeleteFunc(systems, func(s string) bool { return s == native })...)
	return workspace
}

func TestReleaseInstallsByName(t *testing.T) {
	for _, tool := range []string{"make", "python3", "npm"} {
		testutil.NeedCommand(t, tool)
	}
	const version = "v0.6.0"
	workspace, path, redis := buildRelease(t, version), installTools(t), "redis://"+redistest.Start(t, redistest.Spec{}).Addr()
	checkVersion := func(p project, command string) {
		if got := p.sh(command + " version"); !strings.HasPrefix(got, "holdfast "+version+" ") {
			p.Errorf("%s version printed %q", command, got)
		}
	}

	t.Run("pip", func(t *testing.T) {
		index, p := startPyPI(t), newProject(t, path, redis)
		runStep(t, workspace, nil, "Select the wheels for PyPI")
		run(t, workspace, nil, "sh", "-c", pythonTools(t)+"/twine upload --repository-url "+index+" -u none -p none dist/*")
		p.sh("python3 -m venv venv; venv/bin/pip --isolated install --disable-pip-version-check --index-url " + index + "/simple holdfast-locks")
		checkVersion(p, "venv/bin/holdfast")
		p.checkLocks("venv/bin/holdfast", "venv/bin/python app.py")
	})

	npmrc := startNPM(t)
	for range 2 { // The job may be run again.
		runStep(t, workspace, npmEnv(t, npmrc, version), "Publish to npm")
	}
	for installer, install := range map[string]string{"npm": "npm install", "pnpm": "pnpm add --store-dir store --cache-dir cache"} {
		t.Run(installer, func(t *testing.T) {
			p := newProject(t, path, redis)
			p.sh("cp " + npmrc + " .; " + install + " holdfast")
			// pnpm also has a link to the package, which find does not follow.
			if got := run(t, p.dir, nil, "find", "node_modules", "-path", "*/holdfast-*/bin/holdfast*", "-type", "f"); strings.Contains(got, "\n") {
				t.Errorf("the commands of several systems were installed:\n%s", got)
			}
			checkVersion(p, installer+" exec -- holdfast")
			p.checkLocks("node_modules/.bin/holdfast", "node app.mjs")

			// A bundle has the client's code in another place.
			p.sh(`mkdir dist; cp node_modules/holdfast/dist/index.js dist/client.cjs; sed 's|"holdfast"|"./client.cjs"|' app.mjs >dist/app.mjs`)
			p.checkLocks("node_modules/.bin/holdfast", "node dist/app.mjs")
		})
	}
	t.Run("npx", func(t *testing.T) {
		p := newProject(t, path, redis)
		p.sh("cp " + npmrc + " .")
		checkVersion(p, "npx --yes holdfast")
	})
	t.Run("without a registry", func(t *testing.T) {
		if out := run(t, checkout, nil, "scripts/try-clients.sh", workspace+"/release"); len(strings.Fields(out)) != 2 {
			t.Errorf("the script printed %q, want two tokens", out)
		}
	})
	t.Run("image", func(t *testing.T) {
		runStep(t, workspace, nil, "Unpack the commands for the image")
		for _, name := range []string{"holdfast", "LICENSE", "THIRD_PARTY_LICENSES"} {
			find(t, workspace, "image/release/"+runtime.GOARCH+"/"+name)
		}
	})
}

func TestPublishingStopsAtAnotherPackageOfTheSameVersion(t *testing.T) {
	testutil.NeedCommand(t, "npm")
	const version = "v1.0.0-rc.1"
	workspace, other, env := packAll(t, version), t.TempDir(), npmEnv(t, startNPM(t), version)
	addCommand(t, other, version, "/bin/true", "linux/amd64")
	run(t, other, env, "npm", "publish", "--tag", "other", "./"+filepath.Base(find(t, other, "holdfast-linux-*.tgz")))

	args := step(t, "Publish to npm")
	publish := exec.Command(args[0], args[1:]...)
	publish.Dir, publish.Env = workspace, append(os.Environ(), env...)
	if out, err := publish.CombinedOutput(); err == nil {
		t.Errorf("the step passed:\n%s", out)
	}
	run(t, other, env, "sh", "-ec", "npm view holdfast-darwin-x64@next; ! npm view holdfast")
}
