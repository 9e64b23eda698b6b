package redistest

import (
	"os/exec"
	"syscall"
)

// killWithParent makes the kernel kill the child when this process dies. The
// separate process group shields the child from Ctrl-C in the terminal.
func killWithParent(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}
}
