//go:build unix

package kubeconfig

import (
	"os/exec"
	"syscall"
)

// isolate gives a plugin its own session, and ends its children with it. It then cannot stop
// the program by reading the terminal, and "holdfast run" does not wait for it with the job.
func isolate(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
}
