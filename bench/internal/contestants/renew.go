package contestants

import (
	"fmt"
	"os"
	"time"
)

// renewEvery renews a lock from its own goroutine, as the examples of libraries
// without automatic renewal do. stop waits for the goroutine to exit.
func renewEvery(interval time.Duration, renew func() error) (stop func()) {
	quit, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		ticker := time.NewTicker(interval)
		defer ticker.Stop()
		for {
			select {
			case <-quit:
				return
			case <-ticker.C:
				if err := renew(); err != nil {
					fmt.Fprintln(os.Stderr, "renew:", err)
				}
			}
		}
	}()
	return func() {
		close(quit)
		<-done
	}
}
