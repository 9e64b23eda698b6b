package redistest

import (
	"net/netip"
	"sync"
	"syscall"
)

// reserved has a socket for each address that freeAddr gave.
var reserved sync.Map

// reserve binds a socket that never listens. Who sets SO_REUSEADDR, as servers do, may
// listen there in spite of it; who does not, as here, is turned away.
func reserve(addr string) error {
	at, err := netip.ParseAddrPort(addr)
	if err != nil {
		return err
	}
	s, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	err = syscall.Bind(s, &syscall.SockaddrInet4{Port: int(at.Port()), Addr: at.Addr().As4()})
	if err == nil {
		err = syscall.SetsockoptInt(s, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1)
	}
	if err != nil {
		syscall.Close(s)
		return err
	}
	reserved.Store(addr, s)
	return nil
}

// leaveAddr gives an address back.
func leaveAddr(addr string) {
	if s, ok := reserved.LoadAndDelete(addr); ok {
		syscall.Close(s.(int))
	}
}
