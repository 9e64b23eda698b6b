//go:build unix

package proc

import (
	"io"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
)

// relayArgs make holdfast run as an interrupt relay. They also describe the process
// in ps output. They must not change, because a running holdfast may start an upgraded
// binary with them.
var relayArgs = []string{"holdfast", "[notices Ctrl-C]"}

const (
	terminalPollInterval = 250 * time.Millisecond // how long raw mode can go undetected
	sigRelayed           = syscall.SIGIO          // reports an interrupt to the relay's parent
	codeInterrupted      = exit.SignalBase + int(syscall.SIGINT)
)

// interruptRelay detects Ctrl-C while the command is in the foreground. The terminal
// signals only the foreground group, so a helper process joins that group and
// reports each SIGINT to its parent. Leaving the command in the background would not
// work, because many programs hide their progress or block there.
type interruptRelay struct {
	tty        *terminal
	group      int
	pid        int      // the helper process, or 0
	input      *os.File // the write end of the helper's standard input
	interrupts chan os.Signal
	ticks      <-chan time.Time // when to call checkTerminal
	disabled   bool             // never reset
}

// ensureRunning starts the helper unless it is running or the relay is disabled.
func (r *interruptRelay) ensureRunning() {
	if r.disabled || r.pid != 0 {
		return
	}
	if err := r.start(); err != nil {
		r.disable() // The command works without a relay.
	}
}

func (r *interruptRelay) start() error {
	if r.interrupts == nil {
		r.interrupts = make(chan os.Signal, 2) // The second interrupt kills the command.
		signal.Notify(r.interrupts, sigRelayed)
		r.ticks = time.Tick(terminalPollInterval)
	}
	stdin, input, err := os.Pipe()
	if err != nil {
		return err
	}
	defer stdin.Close()
	r.input.Close()
	r.input = input
	self, err := os.Executable()
	if err != nil {
		return err
	}
	attr := &syscall.SysProcAttr{Setpgid: true, Pgid: r.group}
	p, err := os.StartProcess(self, relayArgs, &os.ProcAttr{
		Dir: "/", Env: []string{}, Files: []*os.File{stdin}, Sys: attr,
	})
	if err != nil {
		return err
	}
	r.pid = p.Pid
	return p.Release()
}

// init keeps the helper on the main thread, to which the kernel delivers SIGINT. An
// interrupt is then handled before the helper sees the end of its input.
func init() {
	if slices.Equal(os.Args, relayArgs) {
		runtime.LockOSThread()
	}
}

// RunAsRelay reports whether args are those of the relay's helper process. If so, it
// first relays interrupts until the parent closes standard input. The helper
// ignores SIGQUIT, which is meant for the command.
func RunAsRelay(args []string) bool {
	if !slices.Equal(args, relayArgs) {
		return false
	}
	parent := os.Getppid()
	interrupts := make(chan os.Signal, 2)
	signal.Notify(interrupts, syscall.SIGINT)
	signal.Ignore(syscall.SIGQUIT)
	interrupted := false
	var wg sync.WaitGroup
	wg.Go(func() {
		for range interrupts {
			interrupted = true
			if os.Getppid() == parent {
				syscall.Kill(parent, sigRelayed)
			}
		}
	})
	io.Copy(io.Discard, os.Stdin)
	signal.Stop(interrupts) // Delivers a pending interrupt first.
	close(interrupts)
	wg.Wait()
	if interrupted {
		os.Exit(codeInterrupted)
	}
	return true
}

// flush lets the helper exit and reports whether it saw an interrupt. A command that
// exits on Ctrl-C can do so before the helper's report arrives.
func (r *interruptRelay) flush() bool {
	if r.pid == 0 {
		return false
	}
	r.input.Close()
	status := StatusOf(awaitExit(r.pid))
	r.pid = 0
	return status.Code == codeInterrupted
}

// handleExit restarts the helper if pid is the helper and a signal to the command's
// group killed it. SIGINT kills a helper that has not yet installed its handler, so
// that counts as an interrupt.
func (r *interruptRelay) handleExit(pid int, ws syscall.WaitStatus) {
	if r.pid == 0 || pid != r.pid || ws.Stopped() {
		return
	}
	r.pid = 0
	if ws.Exited() {
		r.disable() // The helper failed and would fail again.
	}
	if ws.Signal() == syscall.SIGINT {
		select {
		case r.interrupts <- sigRelayed:
		default: // Two interrupts are already pending.
		}
	}
	r.ensureRunning()
}

// checkTerminal disables the relay if the command uses raw mode, like an editor, or
// does its own job control, like an interactive shell.
func (r *interruptRelay) checkTerminal() {
	if r.disabled || r.tty.foreground() != r.group {
		return
	}
	if r.tty.isRaw() || ignoresSignal(r.group, syscall.SIGTSTP) && !signal.Ignored(syscall.SIGTSTP) {
		r.disable()
	}
}

// disable stops the relay permanently.
func (r *interruptRelay) disable() {
	r.stop()
	r.disabled, r.ticks = true, nil
}

// stop kills the helper, so that it does not report a signal from this process.
func (r *interruptRelay) stop() {
	if r.pid != 0 {
		syscall.Kill(r.pid, syscall.SIGKILL)
	}
	r.pid = 0
}
