//go:build unix

package worker

import (
	"syscall"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// ownGroup keeps a worker out of the process group of go test. Without a terminal, that group can be
// orphaned. If it had a frozen member, the kernel would send all of it SIGHUP and SIGCONT whenever
// another package's test ends a nested run, whose job is in the group and whose watchdog is not.
func ownGroup() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

// Freeze returns when SIGSTOP has stopped the worker.
func (p *Process) Freeze() {
	p.tb.Helper()
	servertest.Check(p.tb, p.Cmd.Process.Signal(syscall.SIGSTOP))
	_, err := syscall.Wait4(p.Cmd.Process.Pid, nil, syscall.WUNTRACED, nil)
	servertest.Check(p.tb, err)
}

// Thaw resumes the worker after Freeze.
func (p *Process) Thaw() {
	p.tb.Helper()
	servertest.Check(p.tb, p.Cmd.Process.Signal(syscall.SIGCONT))
}
