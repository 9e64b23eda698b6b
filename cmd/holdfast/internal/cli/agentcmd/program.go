package agentcmd

import (
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/nesting"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
)

// runProgram runs the command as a caller of the agent at url, and returns its exit code.
func (s *agentServer) runProgram(url string) error {
	outer, err := nesting.Outer()
	if err != nil {
		return err
	}
	p := s.program
	p.Env = slices.DeleteFunc(os.Environ(), func(v string) bool {
		return strings.HasPrefix(v, envAgent+"=") || strings.HasPrefix(v, envToken+"=")
	})
	p.Env = append(p.Env, envAgent+"="+url, envToken+"="+s.token)
	if s.Store != nil {
		p.Inherit = s.Store.Client.Inherit() // Otherwise SQLite would free a killed agent's locks at once.
	}
	p.Nested = len(outer) > 0
	p.NoGroupSignals = true // A server stops or reloads its workers itself.
	child, err := proc.Start(p, s.sigs)
	if err != nil {
		return err
	}
	code := s.supervise(child)
	child.Close(proc.Signaled(code))
	return exit.Silent(code)
}

// supervise returns when the command has exited, and none of its descendants can have a lease.
func (s *agentServer) supervise(child *proc.Child) (code int) {
	var drain <-chan time.Time // set once the command has exited
	terminated := false        // the command has got SIGTERM
	statuses := child.Statuses()
	for drain == nil || !s.drained(child) {
		select {
		case status := <-statuses:
			if status.Unguarded {
				s.Out.Warnf("the watchdog process died; killing the command")
				child.Kill(proc.All)
				statuses = nil
			}
			if status.StopSignal != 0 {
				child.HandleStop(status.StopSignal)
			} else if status.Exited && drain == nil {
				code, drain = status.Code, s.beginDrain()
				if terminated { // A wrapper such as sh does not pass the signal on.
					child.Terminate(proc.ExceptDaemons)
				}
			}
		case sig := <-s.sigs:
			switch _, terminating := proc.Terminating(sig); {
			case sig == proc.SigCont:
				child.Resume()
			case drain == nil:
				terminated = terminated || sig == syscall.SIGTERM
				child.Forward(sig)
			case terminating:
				child.Terminate(proc.All)
			}
		case <-child.Changes():
			child.Reap()
		case <-child.ResumeTimer():
			child.Resume()
		case <-drain:
		}
	}
	return code
}

// drained does not wait for the promises to callers that are dead. See closeStore.
func (s *agentServer) drained(child *proc.Child) bool {
	live, promised := s.agent.Leases()
	return live == 0 || live == promised && child.Gone(proc.All)
}
