package redistest

import (
	"fmt"
	"math/rand/v2"
)

// freeAddr returns a TCP address of the loopback that nobody has, and nobody gets who
// asks here, in another process either, until leaveAddr: while its server is down, too.
// Its port is below those that systems give to clients, so that no client that dials
// it then gets connected to itself.
func freeAddr() (string, error) {
	var err error
	for range 100 {
		addr := fmt.Sprintf("127.0.0.1:%d", 16384+rand.IntN(16384))
		if err = reserve(addr); err == nil {
			return addr, nil
		}
	}
	return "", fmt.Errorf("no free port below 32768: %w", err)
}
