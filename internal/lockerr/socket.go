package lockerr

import (
	"errors"
	"syscall"
)

// On Windows, sockets fail with these numbers instead of the constants of package syscall.
const (
	wsaAddrInUse   syscall.Errno = 10048
	wsaConnAborted syscall.Errno = 10053
	wsaConnReset   syscall.Errno = 10054
)

// IsAddrInUse reports whether another socket already has the address.
func IsAddrInUse(err error) bool {
	return errors.Is(err, syscall.EADDRINUSE) || errors.Is(err, wsaAddrInUse)
}

// IsReset reports whether the peer has dropped the connection.
func IsReset(err error) bool {
	return IsAny(err, syscall.ECONNRESET, syscall.EPIPE, wsaConnReset, wsaConnAborted)
}
