package agentcmd

import (
	"os"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
	"github.com/holdfast-go/holdfast/internal/duration"
)

// These times count from the command's exit, and apply while some of its descendants run. Their
// leases have no limit, because a worker behind a shell may be finishing a long task.
const (
	announceAfter = time.Second
	acceptFor     = 30 * time.Second // the usual time for a graceful shutdown
)

// releaseFor limits the wait for the store once no caller is left.
const releaseFor = 5 * time.Second

// A supervisor passes signals to the command, and decides when the agent has no callers left.
type supervisor struct {
	*agentServer
	child    *proc.Child
	statuses <-chan proc.Status // nil once the watchdog has died
	term     proc.TermFilter

	terminated bool // the command alone has got SIGTERM
	exited     bool
	code       int
	exitedAt   time.Time
	goneAt     time.Time // when all descendants were found to have exited
	poll       <-chan time.Time
	interrupts <-chan os.Signal // Ctrl-C at the terminal, after the command's exit

	announced, refusing bool
}

// run returns the command's exit code when there is nothing left to serve. The agent is then stopped.
func (v *supervisor) run() int {
	v.statuses = v.child.Statuses()
	for !v.exited || !v.finished() {
		select {
		case status := <-v.statuses:
			v.handleStatus(status)
		case sig := <-v.sigs:
			v.handleSignal(sig)
		case <-v.term.Due():
			if v.term.Decide(v.exited) {
				v.terminated = true
				v.forward(syscall.SIGTERM)
			}
		case <-v.interrupts:
			v.refuse()
		case <-v.child.Changes():
			v.child.Reap()
		case <-v.child.ResumeTimer():
			v.child.Resume()
		case <-v.poll:
		}
	}
	return v.code
}

func (v *supervisor) handleStatus(status proc.Status) {
	v.term.Add(status.Term)
	if status.Unguarded {
		v.Out.Warnf("the watchdog process died; killing the command")
		v.child.Kill(proc.All)
		v.statuses = nil
	}
	if status.StopSignal != 0 {
		v.child.HandleStop(status.StopSignal)
	}
	if !status.Exited || v.exited {
		return
	}
	v.exited, v.code, v.exitedAt, v.poll = true, status.Code, time.Now(), time.Tick(drainPoll)
	if v.terminated { // A wrapper such as sh does not pass the signal on.
		v.child.Terminate(proc.ExceptDaemons)
	}
	v.child.Interrupted() // The descendants have had any earlier Ctrl-C, and may be stopping.
	v.child.WatchTerminal()
}

func (v *supervisor) handleSignal(sig os.Signal) {
	switch sig {
	case proc.SigCont:
		v.child.Resume()
	case syscall.SIGTERM:
		v.term.Add(proc.ToSelf)
	default:
		v.forward(sig)
	}
}

func (v *supervisor) forward(sig os.Signal) {
	if _, terminating := proc.Terminating(sig); !v.exited {
		v.child.Forward(sig)
	} else if terminating {
		v.child.Terminate(proc.All)
	}
}

// finished is called after each event once the command has exited.
func (v *supervisor) finished() bool {
	if gone, proven := v.child.AllGone(); gone {
		return v.finishWithoutCallers(proven)
	}
	switch waited := time.Since(v.exitedAt); {
	case v.refusing:
	case waited >= acceptFor:
		v.Out.Warnf("the command's processes still run after %v, and get no further locks; keep the program in the foreground, or use --listen", duration.Format(acceptFor))
		v.refuse()
	case waited >= announceAfter && !v.announced:
		v.announce()
	}
	if !v.refusing {
		return false
	}
	live, _ := v.agent.Leases()
	return live == 0
}

func (v *supervisor) announce() {
	v.announced, v.interrupts = true, v.child.Interrupts()
	for len(v.interrupts) > 0 {
		<-v.interrupts
	}
	v.Out.Infof("stopping", "the command has exited; serving its remaining processes for %v", duration.Format(acceptFor))
}

func (v *supervisor) refuse() {
	if !v.refusing {
		v.refusing = true
		v.beginDrain()
	}
}

// finishWithoutCallers releases the leases if no descendant can be left. Otherwise they expire; see closeStore.
func (v *supervisor) finishWithoutCallers(proven bool) bool {
	if v.goneAt.IsZero() {
		v.goneAt = time.Now()
		if v.agent.Stop(); proven {
			v.agent.ReleaseAll()
			v.poll = time.Tick(time.Millisecond)
		} else {
			v.refuse()
		}
	}
	live, promised := v.agent.Leases()
	return live == promised || time.Since(v.goneAt) >= releaseFor
}
