//go:build soak

package packages

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A project is a directory outside the checkout, with neither Go nor holdfast on its PATH.
type project struct {
	*testing.T
	dir, path, redis string
}

func newProject(t *testing.T, path, redis string) project {
	p := project{t, t.TempDir(), path, redis}
	run(t, ".", nil, "cp", "testdata/app.py", "testdata/app.mjs", p.dir)
	servertest.WriteFile(t, p.dir, "package.json", "{}")
	p.sh("if command -v go || command -v holdfast; then exit 1; fi")
	return p
}

func (p project) sh(script string) string {
	p.Helper()
	env := []string{"PATH=" + p.path, "HOLDFAST_STORE=", "HOLDFAST_AGENT=", "HOLDFAST_COMMAND=", "PYTHONPATH="}
	return run(p.T, p.dir, env, "sh", "-ec", script)
}

// checkLocks runs the program while command holds a lock.
func (p project) checkLocks(command, program string) {
	for _, url := range []string{"sqlite:" + p.dir + "/locks", p.redis} {
		if out := p.sh(command + " run --store " + url + " busy -- " + program + " " + url); !regexp.MustCompile(`^\d+$`).MatchString(out) {
			p.Errorf("on %s, the program printed %q, want a token", url, out)
		}
	}
}

// installTools returns a PATH with the installers and what they need.
var installTools = servertest.Once(func(t testing.TB) string {
	dir, node := servertest.Dir(t), "node-linux-"+strings.Replace(runtime.GOARCH, "amd64", "x64", 1)
	run(t, dir, nil, "npm", "install", "--prefix", dir, "--ignore-scripts", node+"@26.15.1", "npm@12.2.3", "pnpm@12.31.0")
	for _, name := range []string{"sh", "git", "grep", "sed", "dirname", "readlink", "uname", "cp", "mkdir", "rm", "chmod"} {
		path, err := exec.LookPath(name)
		servertest.Check(t, err)
		servertest.Check(t, os.Symlink(path, filepath.Join(dir, name)))
	}
	servertest.Check(t, os.Symlink(run(t, dir, nil, "python3", "-c", "import sys; print(sys.executable)"), filepath.Join(dir, "python3")))
	return dir + ":" + dir + "/node_modules/" + node + "/bin:" + dir + "/node_modules/.bin"
})

func checkClients(t *testing.T, wheel, release, archive, commit string) {
	path, redis, unpacked := installTools(t), "redis://"+redistest.Start(t, redistest.Spec{}).Addr(), t.TempDir()
	run(t, unpacked, nil, "tar", "-xzf", archive, "--strip-components=1")
	clone := filepath.Join(t.TempDir(), "clone")
	run(t, checkout, nil, "git", "clone", "--quiet", ".", clone)
	checkFiles := func(p project, dir string) {
		for _, name := range []string{"LICENSE", "THIRD_PARTY_LICENSES"} {
			run(p.T, p.dir, nil, "cmp", find(p.T, p.dir, dir+name), filepath.Join(unpacked, name))
		}
	}
	// A client from the source names the places where it has looked, and then uses the PATH.
	checkSource := func(p project, program string) {
		p.sh("! " + program + " sqlite:$PWD/locks 2>error; grep HOLDFAST_COMMAND error")
		p.path += ":" + unpacked
		p.checkLocks("holdfast", program)
	}

	t.Run("pip", func(t *testing.T) {
		p := newProject(t, path, redis)
		p.sh("python3 -m venv venv; venv/bin/" + pipInstall(t, filepath.Dir(wheel)))
		p.checkLocks("venv/bin/holdfast", "venv/bin/python app.py")
		const info = "venv/lib/*/site-packages/holdfast_locks-*.dist-info/"
		checkFiles(p, info+"licenses/")
		p.sh("grep 'import holdfast' " + info + "METADATA; venv/bin/pip check; venv/bin/pip uninstall --yes holdfast-locks")
		p.sh("venv/bin/pip install 'git+file://" + clone + "@" + commit + "#subdirectory=clients/python'")
		checkSource(p, "venv/bin/python app.py")
		// The wheel of the same commit replaces that client, and brings the command.
		p.sh("venv/bin/" + pipInstall(t, filepath.Dir(wheel)))
		p.checkLocks("venv/bin/holdfast", "venv/bin/python app.py")
	})
	for installer, install := range map[string]string{"npm": "npm install --offline", "pnpm": "pnpm add --offline --store-dir store"} {
		t.Run(installer, func(t *testing.T) {
			p := newProject(t, path, redis)
			vendorNodePackages(t, release, p.dir)
			p.sh(npmInstall(t, install))
			p.checkLocks("node_modules/.bin/holdfast", "node app.mjs")
			checkFiles(p, "node_modules/holdfast-linux-*/")
			find(t, p.dir, "node_modules/holdfast/README.md")

			p = newProject(t, path, redis)
			p.sh(install + " " + clone + "/clients/node")
			checkSource(p, "node app.mjs")
		})
	}
}
