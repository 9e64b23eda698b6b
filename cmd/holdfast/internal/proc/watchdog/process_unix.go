//go:build unix

package watchdog

import (
	"os"
	"os/signal"
	"strconv"
	"sync/atomic"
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
	options           Options
	witness           witness
	exited            atomic.Bool   // the command has been reaped
	childless         chan struct{} // closed when no descendant can be left; nil if orphans are not adopted
}

func (p *process) run() {
	setName(processName)
	if tree.AdoptOrphans() {
		p.childless = make(chan struct{})
	}
	sigs := catchSignals()
	c, err := receiveCommand(p.requests)
	if err != nil {
		return
	}
	if !c.Deadline.IsZero() && time.Until(c.Deadline) <= 0 {
		send(p.reports, MsgExpired, 0)
		return
	}
	if p.options = c.Options; c.Server {
		p.witness.start()
	}
	pid, err := start(c)
	if err != nil {
		errno, _ := err.(syscall.Errno)
		send(p.reports, MsgFailed, int64(errno))
		return
	}
	p.job = tree.Tree{Command: pid, OwnGroup: c.OwnGroup}
	if c.OwnGroup {
		defer killGroupOnExit(pid)()
	}
	send(p.reports, MsgStarted, int64(pid))
	go p.reap()
	go p.forward(sigs)
	if dismissed := p.watch(c.Deadline); !dismissed && c.KeepFiles {
		p.keepFiles()
	}
}

// catchSignals does not ignore signals, because the command would inherit that.
func catchSignals() <-chan os.Signal {
	sigs := make(chan os.Signal, 8)
	for _, s := range []os.Signal{syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGABRT, syscall.SIGTERM, syscall.SIGUSR1, syscall.SIGUSR2} {
		if !signal.Ignored(s) {
			signal.Notify(sigs, s)
		}
	}
	return sigs
}

// forward serves scripts that signal the command's parent or the caller's children.
func (p *process) forward(sigs <-chan os.Signal) {
	for s := range sigs {
		switch server := p.options.Server; {
		case server && s == syscall.SIGTERM && p.witness.running():
			send(p.reports, MsgTerm, 0)
		case server && s == syscall.SIGTERM:
			send(p.reports, MsgTerm, 1)
		case server && p.exited.Load():
		default:
			n := s.(syscall.Signal)
			send(p.reports, MsgSignaled, int64(n)) // Must precede the exit status that the signal causes.
			p.signal(n)
		}
	}
}

func (p *process) signal(sig syscall.Signal) {
	switch {
	case p.options.SignalGroup && p.tree().OwnGroup:
		syscall.Kill(-p.job.Command, sig)
	case !p.exited.Load(): // Otherwise another process may have the command's ID by now.
		syscall.Kill(p.job.Command, sig)
	}
}

func (p *process) tree() tree.Tree {
	if p.exited.Load() {
		return p.job.AfterExit()
	}
	return p.job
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
	status, err := p.awaitExit()
	if err != nil {
		return
	}
	// The caller need not search for processes if it learns first that there are none.
	childless := p.reapOthers(syscall.WNOHANG)
	send(p.reports, MsgStatus, int64(status))
	if !childless {
		p.reapOthers(0)
	}
}

// awaitExit reports the command's stops, and returns its exit status.
func (p *process) awaitExit() (status syscall.WaitStatus, _ error) {
	for {
		pid, err := syscall.Wait4(-1, &status, syscall.WUNTRACED, nil)
		switch {
		case err == syscall.EINTR:
		case err != nil:
			return 0, err
		case pid != p.job.Command:
			p.checkWitness(pid, status)
		case status.Exited() || status.Signaled():
			p.exited.Store(true)
			p.witness.stop()
			return status, nil
		default:
			send(p.reports, MsgStatus, int64(status))
		}
	}
}

// reapOthers collects children after the command's exit, and reports when no descendant can be left.
func (p *process) reapOthers(options int) (childless bool) {
	for {
		var status syscall.WaitStatus
		pid, err := syscall.Wait4(-1, &status, options, nil)
		switch {
		case err == syscall.EINTR:
		case err == syscall.ECHILD && p.childless != nil:
			close(p.childless)
			send(p.reports, MsgChildless, 0)
			return true
		case err != nil || pid == 0:
			return false
		default:
			p.checkWitness(pid, status)
		}
	}
}

func (p *process) checkWitness(pid int, status syscall.WaitStatus) {
	if p.witness.sawTerm(pid, status) {
		send(p.reports, MsgWitnessTerm, 0)
	}
}

// watch returns when the watchdog is dismissed or left, or when the caller has died and the
// command's processes are gone, except for daemons.
func (p *process) watch(deadline time.Time) (dismissed bool) {
	for {
		stop := p.expireAt(deadline)
		m, err := receive(p.requests)
		stop()
		switch {
		case err != nil:
			job := p.tree()
			job.SkipDaemons = true
			job.Kill() // The inherited files stay open meanwhile.
			return false
		case m.Kind == MsgDismiss, m.Kind == MsgLeave:
			return m.Kind == MsgDismiss
		}
		deadline = fromMonotonic(m.Value)
	}
}

// keepFiles waits until no descendant can rely on a lease. A descendant may have closed its own
// copies of the files, as the children of a Python program do.
func (p *process) keepFiles() {
	const longestLease = time.Hour
	for _, fd := range standardStreams() { // Their other ends must not wait for this process.
		syscall.Close(int(fd))
	}
	select {
	case <-p.childless:
	case <-time.After(longestLease):
	}
}

func (p *process) expireAt(deadline time.Time) (stop func() bool) {
	if deadline.IsZero() {
		return func() bool { return true }
	}
	return time.AfterFunc(time.Until(deadline), func() {
		send(p.reports, MsgExpired, 0)
		p.tree().Kill()
	}).Stop
}
