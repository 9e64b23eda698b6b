package servertest

import (
	"net/netip"
	"sync"
	"syscall"
)

// reserved maps each reserved address to the socket that is bound to it.
var reserved sync.Map

// reserve binds a socket that never listens. Servers set SO_REUSEADDR before
// they bind, so they can still use the address. Another call of reserve binds
// without that option and fails.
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

// ReleaseAddr cancels a reservation.
func ReleaseAddr(addr string) {
	if s, ok := reserved.LoadAndDelete(addr); ok {
		syscall.Close(s.(int))
	}
}
