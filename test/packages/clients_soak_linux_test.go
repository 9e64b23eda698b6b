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

	"github.com/holdfast-go/holdfast/test/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

// Each program finds the lock "busy" held, and prints a token for another one.
const (
	pythonProgram = `import holdfast, sys
locks = holdfast.connect(sys.argv[1])
try:
    with locks.lock("busy", wait=0): sys.exit("a second holder")
except holdfast.HeldError:
    with locks.lock("free") as lease: print(lease.token)`

	nodeProgram = `import * as holdfast from "holdfast";
const locks = holdfast.connect(process.argv[2]);
const error = await locks.withLock("busy", () => "a second holder", { waitMs: 0 }).catch((e) => e);
if (!(error instanceof holdfast.HeldError)) throw error;
await locks.withLock("free", (lease) => console.log(String(lease.token)));`
)

// A project is a directory outside the checkout, with neither Go nor holdfast on its PATH.
type project struct {
	*testing.T
	dir, path, redis string
}

func (p project) sh(script string) string {
	p.Helper()
	env := []string{"PATH=" + p.path, "XDG_STATE_HOME=" + p.dir, "HOLDFAST_STORE=", "HOLDFAST_AGENT=", "HOLDFAST_COMMAND=", "PYTHONPATH="}
	return run(p.T, p.dir, env, "sh", "-ec", script)
}

// checkLocks runs the program while command holds a lock.
func (p project) checkLocks(command, program string) {
	for _, url := range []string{"sqlite:", p.redis} {
		if out := p.sh(command + " run --store " + url + " busy -- " + program + " " + url); !regexp.MustCompile(`^\d+$`).MatchString(out) {
			p.Errorf("on %s, the program printed %q, want a token", url, out)
		}
	}
}

// installTools returns a PATH with the installers and what they need. npm 12 needs a recent Node.
func installTools(t *testing.T) string {
	dir, node := t.TempDir(), "node-linux-"+strings.Replace(runtime.GOARCH, "amd64", "x64", 1)
	run(t, dir, nil, "npm", "install", "--prefix", dir, "--ignore-scripts", node+"@26.10.0", "npm@12.2.3", "pnpm@10.34.9")
	for _, name := range []string{"sh", "git", "grep", "sed", "dirname", "readlink", "uname"} {
		path, err := exec.LookPath(name)
		servertest.Check(t, err)
		servertest.Check(t, os.Symlink(path, filepath.Join(dir, name)))
	}
	servertest.Check(t, os.Symlink(run(t, dir, nil, "python3", "-c", "import sys; print(sys.executable)"), filepath.Join(dir, "python3")))
	return dir + ":" + dir + "/node_modules/" + node + "/bin:" + dir + "/node_modules/.bin"
}

func checkClients(t *testing.T, wheel, release, archive, commit string) {
	path, redis, unpacked := installTools(t), "redis://"+redistest.Start(t, redistest.Spec{}).Addr(), t.TempDir()
	run(t, unpacked, nil, "tar", "-xzf", archive, "--strip-components=1")
	clone := filepath.Join(t.TempDir(), "clone")
	run(t, checkout, nil, "git", "clone", "--quiet", ".", clone)
	newProject := func(t *testing.T) project {
		p := project{t, t.TempDir(), path, redis}
		servertest.WriteFile(t, p.dir, "app.py", pythonProgram)
		servertest.WriteFile(t, p.dir, "app.mjs", nodeProgram)
		servertest.WriteFile(t, p.dir, "package.json", "{}")
		p.sh("if command -v go || command -v holdfast; then exit 1; fi")
		return p
	}
	checkFiles := func(p project, dir string) {
		for _, name := range []string{"LICENSE", "THIRD_PARTY_LICENSES"} {
			run(p.T, p.dir, nil, "cmp", find(p.T, p.dir, dir+name), filepath.Join(unpacked, name))
		}
	}
	// A client from the source names the places where it has looked, and then uses the PATH.
	checkSource := func(p project, program string) {
		p.sh("! " + program + " sqlite: 2>error; grep HOLDFAST_COMMAND error")
		p.path += ":" + unpacked
		p.checkLocks("holdfast", program)
	}

	t.Run("pip", func(t *testing.T) {
		p := newProject(t)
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
			p := newProject(t)
			vendorNodePackages(t, release, p.dir)
			p.sh(npmInstall(t, install))
			command := map[string]string{"npm": "node_modules/.bin/holdfast", "pnpm": "node_modules/holdfast-linux-*/bin/holdfast"}
			p.checkLocks(command[installer], "node app.mjs")
			checkFiles(p, "node_modules/holdfast-linux-*/")
			find(t, p.dir, "node_modules/holdfast/README.md")

			p = newProject(t)
			p.sh(install + " " + clone + "/clients/node")
			checkSource(p, "node app.mjs")
		})
	}
}
