package servertest

import "testing"

// A Node is the address and process of a server, for embedding in a server's type.
// Its methods fail the test on errors.
type Node struct {
	tb   testing.TB
	addr string
	proc *Process
}

// StartNode is like [Start] for a process that listens on addr.
func StartNode(tb testing.TB, addr string, p *Process) Node {
	tb.Helper()
	return Node{tb, addr, Start(tb, p)}
}

// Addr returns the host and port that the server listens on.
func (n Node) Addr() string { return n.addr }

// Pid returns the server's process ID.
func (n Node) Pid() int { return n.proc.Pid() }

// Log returns the server's output since its last start.
func (n Node) Log() string { return n.proc.Log() }

// Kill simulates a crash and waits for the server to exit.
func (n Node) Kill() { n.proc.Kill() }

// Stop shuts the server down cleanly and waits for it to exit.
func (n Node) Stop() {
	n.tb.Helper()
	Check(n.tb, n.proc.Stop())
}

// Restart kills the server if it is running, and starts it again with the same port
// and data.
func (n Node) Restart() {
	n.tb.Helper()
	Check(n.tb, n.proc.Start())
}

// Freeze suspends the server. The kernel still accepts connections on its port.
func (n Node) Freeze() {
	n.tb.Helper()
	Check(n.tb, n.proc.Freeze())
}

// Thaw resumes the server after Freeze.
func (n Node) Thaw() {
	n.tb.Helper()
	Check(n.tb, n.proc.Thaw())
}
