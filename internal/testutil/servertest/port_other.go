//go:build !linux

package servertest

import "net"

// reserve only checks that the address is free. Reserving it depends on how
// Linux treats SO_REUSEADDR.
func reserve(addr string) error {
	l, err := net.Listen("tcp", addr)
	if err != nil {
		return err
	}
	return l.Close()
}

// ReleaseAddr cancels a reservation.
func ReleaseAddr(string) {}
