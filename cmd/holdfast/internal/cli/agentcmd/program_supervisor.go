package agentcmd

import (
	"os"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/agent"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
	"github.com/holdfast-go/holdfast/internal/duration"
)

// These times count from the command's exit, and apply while some of its descendants run. Their
// leases have no limit, because a worker behind a shell may be finishing a long task.
const (
	announceAfter = time.Second
	acceptFor     = 30 * time.Second // the usual time for a graceful shutdown
)

// releaseFor limits the wait for the store once no descendant is left, except for the outcomes of runs.
const releaseFor = 5 * time.Second

// A supervisor passes signals to the command, and decides when the agent has no callers left.
type supervisor struct {
	*agentServer
	statuses <-chan proc.Status // nil once the watchdog has died
	term     proc.TermFilter

	terminated bool // the command alone has got SIGTERM
	exited     bool
	code       int
	exitedAt   time.Time
	goneAt     time.Time // when all descendants were found to have exited
	releaseBy  time.Time // when the wait for releases ends
	poll       <-chan time.Time
	interrupts <-chan os.Signal // Ctrl-C at the terminal, after the command's exit

	announced, refusing bool
	awaitsOutcomes      bool // it has said that it stays for the outcomes of runs
	impatient           bool // a signal has ended that wait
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
			v.forceStop()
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
		v.forceStop()
		v.child.Terminate(proc.All)
	}
}

// forceStop handles a request to stop that comes after the command's exit.
func (v *supervisor) forceStop() { v.impatient = v.awaitsOutcomes }

// finished is called after each event once the command has exited.
func (v *supervisor) finished() bool {
	if gone, proven := v.child.AllGone(); gone {
		return v.finishWithoutDescendants(proven)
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
	v.announced = true
	v.watchInterrupts()
	v.Out.Infof("stopping", "the command has exited; serving its remaining processes for %v", duration.Format(acceptFor))
}

// watchInterrupts ignores those that came before.
func (v *supervisor) watchInterrupts() {
	v.interrupts = v.child.Interrupts()
	for len(v.interrupts) > 0 {
		<-v.interrupts
	}
}

func (v *supervisor) refuse() {
	if !v.refusing {
		v.refusing = true
		v.beginDrain()
	}
}

// finishWithoutDescendants releases their leases if none of them can be left. All other leases
// expire; see closeStore. The command may have passed the agent's address to any process.
func (v *supervisor) finishWithoutDescendants(proven bool) bool {
	if v.goneAt.IsZero() {
		v.goneAt, v.releaseBy = time.Now(), time.Now().Add(releaseFor)
		v.agent.Stop()
		v.agent.Release(func(l agent.Lease) bool { return proven && l.OfDescendant })
		v.refuse()
		v.watchInterrupts()
		v.poll = time.Tick(time.Millisecond)
	}
	if left := v.agent.Outcomes(); left > 0 {
		return v.finishWithOutcomes(left)
	}
	live, promised := v.agent.Leases()
	return live == promised || time.Now().After(v.releaseBy)
}

// finishWithOutcomes reports whether to exit although the outcomes of some runs are not recorded yet.
func (v *supervisor) finishWithOutcomes(left int) bool {
	if v.impatient {
		v.Out.Warnf("stopped before the store had all outcomes; runs that may run again: %d", left)
		return true
	}
	v.releaseBy = time.Now().Add(releaseFor) // Their releases follow.
	if !v.awaitsOutcomes && time.Since(v.goneAt) >= announceAfter {
		v.awaitsOutcomes, v.poll = true, time.Tick(drainPoll)
		v.Out.Warnf("waiting for the store, for up to two TTLs; runs whose outcomes are not recorded yet: %d", left)
	}
	return false
}
