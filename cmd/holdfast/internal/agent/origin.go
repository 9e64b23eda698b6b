package agent

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"
)

// An origin says where a call comes from.
type origin struct {
	host       string // empty for this machine
	program    string
	pid        int
	descendant bool     // it is known to descend from the agent's command
	within     []string // the IDs of the leases that its code holds
}

func (o origin) describe() string {
	if o.pid == 0 {
		return ""
	}
	return fmt.Sprintf(" of %q (pid %d)", o.program, o.pid)
}

// A process is a caller of batches. A forked child may keep its parent's ID.
type process struct {
	caller string
	pid    int
}

// originOf returns the origin of a batch's calls.
func (a *Agent) originOf(r *http.Request, b *batch) origin {
	o := origin{program: b.Program, pid: b.PID}
	peer, err := netip.ParseAddrPort(r.RemoteAddr)
	switch {
	case err != nil:
	case !peer.Addr().IsLoopback():
		o.host = peer.Addr().String()
	case a.config.IsDescendant != nil && b.PID > 0 && isID(b.Caller):
		o.descendant = a.isDescendant(process{b.Caller, b.PID}, peer.Port(), localPort(r))
	}
	return o
}

// isDescendant remembers each descendant, because the proof is slow.
func (a *Agent) isDescendant(p process, from, to uint16) bool {
	a.mu.Lock()
	known := a.descendants[p]
	a.mu.Unlock()
	if known {
		return true
	}
	if !a.config.IsDescendant(p.pid, from, to) {
		return false
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.descendants) >= maxLive {
		clear(a.descendants)
	}
	a.descendants[p] = true
	return true
}

func localPort(r *http.Request) uint16 {
	if addr, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr); ok {
		return addr.AddrPort().Port()
	}
	return 0
}
