package redistest

import (
	"os/exec"
	"runtime"
)

type process struct {
	cmd   *exec.Cmd
	ended chan struct{} // closed when it is gone
}

// launch starts a command that does not outlive this process. Linux ties a
// child's life to the thread that made it, not to the process: so each child has
// a thread that does nothing but wait for it.
func launch(cmd *exec.Cmd) (*process, error) {
	bind(cmd)
	p := &process{cmd: cmd, ended: make(chan struct{})}
	started := make(chan error)
	go p.attend(started)
	return p, <-started
}

// Attendant is the function whose goroutine each server has while it runs, in
// the form that goleak.IgnoreAnyFunction takes: that of Shared stays.
const Attendant = "github.com/holdfast-go/holdfast/internal/testutil/redistest.(*process).attend"

func (p *process) attend(started chan<- error) {
	runtime.LockOSThread()
	err := p.cmd.Start()
	started <- err
	if err == nil {
		_ = p.cmd.Wait()
	}
	close(p.ended)
}

// runs reports whether the process has not ended.
func (p *process) runs() bool {
	select {
	case <-p.ended:
		return false
	default:
		return true
	}
}

func (p *process) kill() {
	_ = p.cmd.Process.Kill() // fails when it is gone already
	<-p.ended
}
