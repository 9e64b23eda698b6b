package servertest

import (
	"net"
	"testing"
)

// Silent accepts connections at addr and never answers, like a frozen server. It returns the
// address, in which a port of 0 has been replaced. It skips the test on a system that lacks
// the address.
func Silent(tb testing.TB, addr string) string {
	tb.Helper()
	l, err := net.Listen("tcp", addr)
	checkListen(tb, err)
	tb.Cleanup(func() { l.Close() })
	return l.Addr().String()
}
