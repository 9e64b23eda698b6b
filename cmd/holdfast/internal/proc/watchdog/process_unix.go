//go:build unix

package watchdog

import (
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc/tree"
)

// init runs on the main thread, to which the command's parent-death signal is tied.
func init() {
	if len(os.Args) >= 3 && os.Args[0] == processName {
		p := process{requests: openPipe(os.Args[1]), reports: openPipe(os.Args[2])}
		p.run()
		os.Exit(0)
	}
}

func openPipe(arg string) *os.File {
	fd, _ := strconv.Atoi(arg)
	syscall.CloseOnExec(fd)
	return os.NewFile(uintptr(fd), "pipe")
}

// process is the state of the watchdog process. Its goroutines run until it exits.
type process struct {
	requests, reports *os.File
	job               tree.Tree
}

func (p *process) run() {
	setName(processName)
	tree.AdoptOrphans()
	sigs := catchSignals()
	c, err := receiveCommand(p.requests)
	if err != nil {
		return
	}
	if !c.Deadline.IsZero() && time.Until(c.Deadline) <= 0 {
		send(p.reports, msgExpired, 0)
		return
	}
	pid, err := start(c)
	if err != nil {
		errno, _ := err.(syscall.Errno)
		send(p.reports, msgFailed, int64(errno))
		return
	}
	p.job = tree.Tree{Command: pid, OwnGroup: c.OwnGroup}
	if c.OwnGroup {
		defer killGroupOnExit(pid)()
	}
	send(p.reports, msgStarted, int64(pid))
	go p.reap()
	go p.forward(sigs, c.SignalGroup)
	p.watch(c.Deadline)
}

// catchSignals does not ignore signals, because the command would inherit that.
func catchSignals() <-chan os.Signal {
	sigs := make(chan os.Signal, 8)
	for _, s := range []os.Signal{syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGTERM, syscall.SIGUSR1, syscall.SIGUSR2} {
		if !signal.Ignored(s) {
			signal.Notify(sigs, s)
		}
	}
	return sigs
}

// forward serves scripts that signal the command's parent or the caller's children.
func (p *process) forward(sigs <-chan os.Signal, toGroup bool) {
	target := p.job.Command
	if toGroup {
		target = -target
	}
	for s := range sigs {
		send(p.reports, msgSignaled, 0) // Must precede the exit status that the signal causes.
		syscall.Kill(target, s.(syscall.Signal))
	}
}

func start(c Command) (pid int, err error) {
	attr := &syscall.SysProcAttr{Setpgid: true, Foreground: c.Foreground} // Ctty is standard input.
	if !c.OwnGroup {
		if attr.Pgid, err = syscall.Getpgid(os.Getppid()); err != nil {
			return 0, err
		}
		attr.Setpgid = attr.Pgid != 0
	}
	setParentDeathSignal(attr)
	return syscall.ForkExec(c.Path, c.Args, &syscall.ProcAttr{Env: c.Env, Files: standardStreams(), Sys: attr})
}

// reap collects all children, including adopted ones, and reports on the command.
func (p *process) reap() {
	for {
		var status syscall.WaitStatus
		pid, err := syscall.Wait4(-1, &status, syscall.WUNTRACED, nil)
		if err != nil && err != syscall.EINTR {
			return
		}
		if pid == p.job.Command {
			send(p.reports, msgStatus, int64(status))
		}
	}
}

// watch returns when the watchdog is dismissed, or when the caller has died and the
// command's processes are gone.
func (p *process) watch(deadline time.Time) {
	for {
		stop := p.expireAt(deadline)
		m, err := receive(p.requests)
		stop()
		switch {
		case err != nil:
			job := p.job
			job.SkipDaemons = true
			job.Kill() // The inherited files stay open meanwhile.
			return
		case m.Kind == msgDismiss:
			return
		}
		deadline = fromMonotonic(m.Value)
	}
}

func (p *process) expireAt(deadline time.Time) (stop func() bool) {
	if deadline.IsZero() {
		return func() bool { return true }
	}
	return time.AfterFunc(time.Until(deadline), func() {
		send(p.reports, msgExpired, 0)
		p.job.Kill()
	}).Stop
}
