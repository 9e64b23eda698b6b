package redistest

import (
	"os/exec"
	"runtime"
)

type process struct {
	cmd    *exec.Cmd
	exited chan struct{} // closed when the process has exited
}

// startProcess starts a command that, on Linux, does not outlive this process.
// Linux sends the parent-death signal when the creating thread exits, so each
// child gets a locked thread that only waits for it.
func startProcess(cmd *exec.Cmd) (*process, error) {
	killWithParent(cmd)
	p := &process{cmd: cmd, exited: make(chan struct{})}
	started := make(chan error)
	go p.run(started)
	return p, <-started
}

// ProcessGoroutine names the goroutine that waits for a server process, for use
// with goleak.IgnoreAnyFunction. The goroutine of a shared server outlives every
// test.
const ProcessGoroutine = "github.com/holdfast-go/holdfast/internal/testutil/redistest.(*process).run"

func (p *process) run(started chan<- error) {
	runtime.LockOSThread()
	err := p.cmd.Start()
	started <- err
	if err == nil {
		_ = p.cmd.Wait()
	}
	close(p.exited)
}

func (p *process) isRunning() bool {
	select {
	case <-p.exited:
		return false
	default:
		return true
	}
}

func (p *process) kill() {
	_ = p.cmd.Process.Kill() // fails if the process has already exited
	<-p.exited
}
