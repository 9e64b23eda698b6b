//go:build soak && unix

package promises

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// A failed acquire leaks no connection or file descriptor.
func TestB097FailedAcquiresDoNotLeak(t *testing.T) {
	inRealTime(t, waiting, "", func(e *site) {
		a, b, open := e.Client(), e.Client(), e.descriptors
		if !e.Store.Has(stores.Embedded) {
			b = e.LinkedClient()
			open = b.Links[0].Connections
		}
		a.Lock("k", e.TTL(300))
		tries := func(n int) {
			for range n {
				b.WantErrHeld("k")
				_, err := b.Mutex("k", e.TTLTimeout(10, 0.01)).Lock(context.Background())
				e.WantErr(err, context.DeadlineExceeded)
			}
		}
		tries(5)
		_, err := b.Mutex("k", e.TTLTimeout(10, 1)).Lock(context.Background())
		e.WantErr(err, context.DeadlineExceeded)
		before, goroutines := open(), e.Goroutines()
		tries(e.Rounds(100, 1000))
		const maxInFlight = 5 // abandoned requests can overlap, and the pool keeps their connections
		if n := open(); n > before+maxInFlight {
			e.Errorf("%d descriptors or connections are open, up from %d", n, before)
		}
		e.WaitGoroutines(goroutines + e.Bounds.IdleGoroutines)
	})
}

// descriptors counts this process's open files in the store directory.
func (e *site) descriptors() (n int) {
	e.Helper()
	_, dir, _ := strings.Cut(e.URL, ":")
	const open = "/proc/self/fd"
	entries, err := os.ReadDir(open)
	if err != nil {
		e.Skipf("not applicable: no /proc to count open files: %v", err)
	}
	for _, entry := range entries {
		file, _ := os.Readlink(filepath.Join(open, entry.Name())) // it may be closed by now
		if strings.HasPrefix(file, dir) {
			n++
		}
	}
	return n
}
