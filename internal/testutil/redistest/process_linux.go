package redistest

import (
	"os/exec"
	"syscall"
)

// bind lets a child die with us, and keeps Ctrl-C in the terminal from it.
func bind(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}
}
