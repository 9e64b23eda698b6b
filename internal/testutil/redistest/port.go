package redistest

import (
	"fmt"
	"math/rand/v2"
)

// reserveAddr returns a free loopback address and reserves it until releaseAddr.
// On Linux the reservation holds against other test processes, even while the
// server is down. The port is below the ephemeral range, so a client that dials
// a server that is down cannot connect to itself.
func reserveAddr() (string, error) {
	var err error
	for range 100 {
		addr := fmt.Sprintf("127.0.0.1:%d", 16384+rand.IntN(16384))
		if err = reserve(addr); err == nil {
			return addr, nil
		}
	}
	return "", fmt.Errorf("no free port below 32768: %w", err)
}

// busOffset is the distance from a cluster node's port to its bus port. It is fixed
// before Redis 7.
const busOffset = 10000

// reserveNodeAddrs is like reserveAddr for the two addresses of a cluster node.
func reserveNodeAddrs() (addr, busAddr string, err error) {
	for range 100 {
		port := 16384 + rand.IntN(16384-busOffset)
		addr, busAddr = fmt.Sprintf("127.0.0.1:%d", port), fmt.Sprintf("127.0.0.1:%d", port+busOffset)
		if err = reserve(addr); err != nil {
			continue
		}
		if err = reserve(busAddr); err == nil {
			return addr, busAddr, nil
		}
		releaseAddr(addr)
	}
	return "", "", fmt.Errorf("no free pair of ports below 32768: %w", err)
}
