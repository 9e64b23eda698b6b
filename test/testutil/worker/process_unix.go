//go:build unix

package worker

import (
	"syscall"

	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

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
