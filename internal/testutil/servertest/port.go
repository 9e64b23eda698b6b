package servertest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/url"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// ReserveAddr returns a free loopback address and reserves it until ReleaseAddr.
// On Linux the reservation holds against other test processes, even while the
// server is down. The port is below the ephemeral range, so a client that dials
// a server that is down cannot connect to itself.
func ReserveAddr() (string, error) {
	var err error
	for range 100 {
		addr := fmt.Sprintf("127.0.0.1:%d", 16384+rand.IntN(16384))
		if err = reserve(addr); err == nil {
			return addr, nil
		}
	}
	return "", fmt.Errorf("no free port below 32768: %w", err)
}

// ReserveAddrPair is like ReserveAddr for two ports that are offset apart.
func ReserveAddrPair(offset int) (addr, second string, err error) {
	for range 100 {
		port := 16384 + rand.IntN(16384-offset)
		addr, second = fmt.Sprintf("127.0.0.1:%d", port), fmt.Sprintf("127.0.0.1:%d", port+offset)
		if err = reserve(addr); err != nil {
			continue
		}
		if err = reserve(second); err == nil {
			return addr, second, nil
		}
		ReleaseAddr(addr)
	}
	return "", "", fmt.Errorf("no free pair of ports below 32768: %w", err)
}

// Addr reserves a free loopback address until the test ends.
func Addr(tb testing.TB) string {
	tb.Helper()
	addr, err := ReserveAddr()
	Check(tb, err)
	tb.Cleanup(func() { ReleaseAddr(addr) })
	return addr
}

// checkListen checks the result of listening on a loopback address. macOS has only 127.0.0.1,
// so a test that needs another address is skipped there.
func checkListen(tb testing.TB, err error) {
	tb.Helper()
	if errors.Is(err, syscall.EADDRNOTAVAIL) {
		tb.Skipf("not applicable: the system lacks this loopback address: %v", err)
	}
	Check(tb, err)
}

// Port returns the port of an address.
func Port(addr string) string {
	_, port, _ := net.SplitHostPort(addr)
	return port
}

// WithAddr returns rawURL with addr as its host and port.
func WithAddr(tb testing.TB, rawURL, addr string) string {
	tb.Helper()
	u, err := url.Parse(rawURL)
	Check(tb, err)
	u.Host = addr
	return u.String()
}

// Listening returns an error unless addr accepts connections.
func Listening(addr string) error {
	c, err := net.DialTimeout("tcp", addr, testutil.Timeout)
	if err != nil {
		return err
	}
	return c.Close()
}
