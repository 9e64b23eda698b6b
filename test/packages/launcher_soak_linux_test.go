//go:build soak

package packages

import (
	"bufio"
	"os/exec"
	"runtime"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A shell stands in for the command.
func TestNodeLauncherBehavesLikeTheCommand(t *testing.T) {
	testutil.NeedCommand(t, "npm")
	p := newProject(t, installTools(t), "")
	addCommand(t, p.dir+"/vendor", privateVersion, "/bin/sh", "linux/"+runtime.GOARCH)
	p.sh(npmInstall(t, "npm install --offline") + "\nchmod -x node_modules/holdfast-linux-*/bin/holdfast")
	node := p.sh("command -v node")

	for name, preload := range map[string]string{"with execve": "", "without execve": "delete process.execve"} {
		t.Run(name, func(t *testing.T) {
			launch := func(script string, args ...string) *exec.Cmd {
				first := []string{"--require", servertest.WriteFile(t, t.TempDir(), "preload.cjs", preload), p.dir + "/node_modules/.bin/holdfast", "-c", script}
				return exec.CommandContext(t.Context(), node, append(first, args...)...)
			}
			cmd := launch(`printf '%s|' "$@"; exit 75`, "sh", "a b", "", "--help")
			if out, _ := cmd.CombinedOutput(); string(out) != "a b||--help|" || cmd.ProcessState.ExitCode() != 75 {
				t.Errorf("printed %q and ended with %v", out, cmd.ProcessState)
			}
			if err := launch("kill -TERM $$").Run(); err == nil || err.Error() != "signal: terminated" {
				t.Errorf("a killed command ended with %v", err)
			}
			for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGUSR1} {
				cmd := launch(`trap 'exit 7' INT TERM HUP USR1; echo ready; for i in $(seq 300); do sleep 0.1; done`)
				stdout, err := cmd.StdoutPipe()
				servertest.Check(t, err)
				servertest.Check(t, cmd.Start())
				_, err = bufio.NewReader(stdout).ReadString('\n')
				servertest.Check(t, err)
				servertest.Check(t, cmd.Process.Signal(signal))
				if err := cmd.Wait(); cmd.ProcessState.ExitCode() != 7 {
					t.Errorf("after %v, the launcher ended with %v", signal, err)
				}
			}
		})
	}

	p.sh("rm -r node_modules/holdfast-linux-*; ! node_modules/.bin/holdfast 2>error; grep 'holdfast-linux.* is missing' error")
	// The launcher must not hide a command that is later on the PATH.
	servertest.Check(t, syscall.Symlink(servertest.Command(t), p.dir+"/vendor/holdfast"))
	p.sh(`PATH=$PATH:$PWD/vendor; holdfast run --store sqlite:$PWD/locks busy -- npm exec -c "node app.mjs sqlite:$PWD/locks"`)
}
