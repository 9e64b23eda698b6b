//go:build soak && unix

package cases_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/test/testutil/redistest"
)

// A failed acquire leaks no connection or file descriptor.
func TestB097FailedAcquiresDoNotLeak(t *testing.T) {
	t.Parallel()
	checkNoLeak := func(e *env, open func() int) {
		a, b := e.client(), e.client()
		a.lock("k", e.ttl(300))
		tries := func(n int) {
			for range n {
				b.wantErrHeld("k")
				_, err := b.Mutex("k", e.ttlTimeout(10, 0.01)).Lock(context.Background())
				e.wantErr(err, context.DeadlineExceeded)
			}
		}
		tries(5)
		_, err := b.Mutex("k", e.ttlTimeout(10, 1)).Lock(context.Background())
		e.wantErr(err, context.DeadlineExceeded)
		before, goroutines := open(), e.goroutines()
		tries(scaled(e, 100, 1000))
		const maxInFlight = 5 // abandoned requests can overlap, and the pool keeps their connections
		if n := open(); n > before+maxInFlight {
			e.Errorf("%d descriptors or connections are open, up from %d", n, before)
		}
		e.waitGoroutines(goroutines + e.idleGoroutines)
	}
	inSQLite(t, "sqlite", func(e *env) { checkNoLeak(e, e.descriptors) })
	inOwnRedis(t, "redis", redistest.Spec{}, func(e *env) { checkNoLeak(e, e.redis.Clients) })
}

// descriptors counts this process's open files in the store directory.
func (e *env) descriptors() (n int) {
	e.Helper()
	const open = "/proc/self/fd"
	entries, err := os.ReadDir(open)
	if err != nil {
		e.Skipf("not applicable: no /proc to count open files: %v", err)
	}
	for _, entry := range entries {
		file, _ := os.Readlink(filepath.Join(open, entry.Name())) // it may be closed by now
		if strings.HasPrefix(file, e.dir) {
			n++
		}
	}
	return n
}
