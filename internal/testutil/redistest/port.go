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
