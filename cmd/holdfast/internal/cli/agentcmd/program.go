package agentcmd

import (
	"os"
	"sync"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/nesting"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
)

const envNotify = "NOTIFY_SOCKET"

// runProgram runs the command as a caller of the agent at url, and returns its exit code.
func (s *agentServer) runProgram(url string) error {
	announceStart := sync.OnceFunc(func() { close(s.started) })
	defer announceStart()
	outer, err := nesting.Outer()
	if err != nil {
		return err
	}
	s.Announce()
	p := s.program
	p.Env = proc.SetEnv(os.Environ(), envAgent, url)
	p.Env = proc.SetEnv(p.Env, envToken, s.token)
	if target := os.Getenv(envNotify); target != "" {
		addr, stop := proc.RelayNotices(target)
		defer stop()
		p.Env = proc.SetEnv(p.Env, envNotify, addr)
	}
	if s.Store != nil {
		p.Inherit = s.Store.Client.Inherit() // Otherwise SQLite would free a killed agent's locks at once.
	}
	p.Nested, p.Server = len(outer) > 0, true
	p.NoGroupSignals = true // A server stops or reloads its workers itself.
	s.child, err = proc.Start(p, s.sigs)
	if err != nil {
		return err
	}
	announceStart()
	code := (&supervisor{agentServer: s}).run()
	if live, _ := s.agent.Leases(); live > 0 {
		s.child.Leave(proc.Signaled(code))
	} else {
		s.child.Close(proc.Signaled(code))
	}
	return exit.Silent(code)
}

// isDescendant implements [agent.Config.IsDescendant]. The command may call before Start has returned.
func (s *agentServer) isDescendant(pid int, from, to uint16) bool {
	<-s.started
	return s.child != nil && s.child.IsDescendant(pid) && proc.MayOwnConnection(pid, from, to)
}
