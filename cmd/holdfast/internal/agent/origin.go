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

// originOf returns the origin of the calls of a batch or a stream.
func (a *Agent) originOf(r *http.Request, program string, p process) origin {
	o := origin{program: program, pid: p.pid}
	peer, err := netip.ParseAddrPort(r.RemoteAddr)
	switch {
	case err != nil:
	case !peer.Addr().IsLoopback():
		o.host = peer.Addr().String()
	case a.config.IsDescendant == nil || p.pid <= 0:
	case isID(p.caller):
		o.descendant = a.isDescendant(p, peer.Port(), localPort(r))
	default: // A stream has no caller of its own, and needs only one proof.
		o.descendant = a.config.IsDescendant(p.pid, peer.Port(), localPort(r))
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
