package cli

import (
	"errors"
	"time"
)

// errStarved marks a failure that this machine's load may have caused.
var errStarved = errors.New("this process got too little CPU time")

const (
	lagInterval = 50 * time.Millisecond
	minLag      = time.Second
)

// isStarvedDuring calls f, and reports whether this process lacked CPU time meanwhile. A
// timeout in f then says nothing about the store.
func isStarvedDuring(f func()) bool {
	start, done, result := time.Now(), make(chan struct{}), make(chan int)
	go func() {
		ticker := time.NewTicker(lagInterval) // It drops the ticks that a slow reader misses.
		defer ticker.Stop()
		for ticks := 0; ; ticks++ {
			select {
			case <-ticker.C:
			case <-done:
				result <- ticks
				return
			}
		}
	}()
	f()
	elapsed := time.Since(start)
	close(done)
	lag := elapsed - time.Duration(<-result)*lagInterval
	return lag >= max(minLag, elapsed/3)
}
