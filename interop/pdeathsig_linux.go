package interop

import (
	"os/exec"
	"syscall"
)

// dieWithParent kills cmd when this process exits, even if cmd is stopped.
func dieWithParent(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}
