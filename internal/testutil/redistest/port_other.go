//go:build !linux

package redistest

import "net"

// reserve only sees whether the address is free: what keeps it on Linux does not
// elsewhere.
func reserve(addr string) error {
	l, err := net.Listen("tcp", addr)
	if err != nil {
		return err
	}
	return l.Close()
}

func leaveAddr(string) {}
