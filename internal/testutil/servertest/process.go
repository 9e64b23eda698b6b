package servertest

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// A Process is a server process that, on Linux, does not outlive this process. Start
// must not run concurrently with other methods.
type Process struct {
	Path string
	Args []string
	Env  []string // added to the environment
	Dir  string   // the working directory; output goes to the file "log" in it

	// Ready, if not nil, is polled by Start until it returns nil.
	Ready func() error
	// Unprivileged is for programs that refuse to run as root. If this process is
	// root, the program runs as nobody, who becomes the owner of all files in Dir.
	Unprivileged bool
	// Forks is for a server that has child processes and removes its shared memory on
	// SIGQUIT, as PostgreSQL does. Kill, Freeze and Thaw then include the children.
	Forks bool
	// StopSignal asks the server to shut down cleanly. The default is SIGTERM.
	StopSignal syscall.Signal

	cmd    *exec.Cmd
	exited chan struct{} // closed when the process has exited
}

// Start starts p, waits until it is ready, and kills it when the test ends.
func Start(tb testing.TB, p *Process) *Process {
	tb.Helper()
	tb.Cleanup(p.Kill)
	Check(tb, p.Start())
	return p
}

// Start kills the process if it is running, starts it, and waits until it is ready.
// The error includes the log.
func (p *Process) Start() error {
	p.Kill()
	if err := p.launch(); err != nil || p.Ready == nil {
		return err
	}
	return p.Await(p.Ready)
}

// Run runs a program that is not a server, and returns its log as an error if it fails.
func (p *Process) Run() error {
	if err := p.launch(); err != nil {
		return err
	}
	<-p.exited
	if !p.cmd.ProcessState.Success() {
		return fmt.Errorf("%s: %v; log:\n%s", p.cmd, p.cmd.ProcessState, p.Log())
	}
	return nil
}

// Await polls ready until it returns nil. It fails if the process exits, and kills
// the process after [testutil.Timeout].
func (p *Process) Await(ready func() error) error {
	deadline := time.After(testutil.Timeout)
	for pause := 2 * time.Millisecond; ; pause = min(pause+pause/8, 25*time.Millisecond) {
		err := ready()
		if err == nil {
			return nil
		}
		select {
		case <-p.exited:
			return fmt.Errorf("%s exited during startup; log:\n%s", p.cmd, p.Log())
		case <-deadline:
			p.Kill()
			return fmt.Errorf("%s was not ready within %v: %w; log:\n%s", p.cmd, testutil.Timeout, err, p.Log())
		case <-time.After(pause):
		}
	}
}

func (p *Process) launch() error {
	log, err := os.Create(filepath.Join(p.Dir, "log"))
	if err != nil {
		return err
	}
	defer log.Close()
	p.cmd = exec.Command(p.Path, p.Args...)
	p.cmd.Dir, p.cmd.Env = p.Dir, append(os.Environ(), p.Env...)
	p.cmd.Stdout, p.cmd.Stderr = log, log
	if err := p.setAttributes(); err != nil {
		return err
	}
	p.exited = make(chan struct{})
	started := make(chan error)
	go supervise(p.cmd, started, p.exited)
	if err = <-started; err != nil {
		<-p.exited
	}
	return err
}

// ProcessGoroutine names the goroutine that waits for a server process, for use
// with goleak.IgnoreAnyFunction. The goroutine of a shared server outlives every
// test.
const ProcessGoroutine = "github.com/holdfast-go/holdfast/internal/testutil/servertest.supervise"

// supervise runs cmd on a locked thread, because Linux sends the parent-death signal
// when the creating thread exits.
func supervise(cmd *exec.Cmd, started chan<- error, exited chan<- struct{}) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread() // ending the thread would kill other children that it started
	err := cmd.Start()
	started <- err
	if err == nil {
		_ = cmd.Wait()
	}
	close(exited)
}

// Log returns the output of the process since its last start.
func (p *Process) Log() string {
	text, _ := os.ReadFile(filepath.Join(p.Dir, "log"))
	return string(text)
}

// Pid returns the process ID.
func (p *Process) Pid() int { return p.cmd.Process.Pid }

// Running reports whether the process has been started and has not exited.
func (p *Process) Running() bool {
	select {
	case <-p.exited:
		return false
	default:
		return p.exited != nil
	}
}

// Kill simulates a crash and waits for the process to exit.
func (p *Process) Kill() {
	if !p.Running() {
		return
	}
	if !p.Forks || p.quit() != nil {
		_ = p.cmd.Process.Kill() // fails if the process has already exited
	}
	<-p.exited
}

// Stop shuts the server down cleanly and waits for the process to exit.
func (p *Process) Stop() error {
	if err := p.cmd.Process.Signal(cmp.Or(p.StopSignal, syscall.SIGTERM)); err != nil {
		return err
	}
	const limit = 2 * testutil.Timeout // kube-apiserver gives its clients a minute
	select {
	case <-p.exited:
		return nil
	case <-time.After(limit):
		return fmt.Errorf("%s did not stop within %v; log:\n%s", p.cmd, limit, p.Log())
	}
}

// Freeze suspends the process with SIGSTOP. The kernel still accepts connections on
// its ports.
func (p *Process) Freeze() error { return p.freeze() }

// Thaw resumes the process after Freeze.
func (p *Process) Thaw() error { return p.thaw() }
