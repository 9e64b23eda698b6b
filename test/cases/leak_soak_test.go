//go:build soak && unix

package cases_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// A failed try keeps no connection and no descriptor.
func TestB097FailedTriesKeepNothing(t *testing.T) {
	t.Parallel()
	triesKeepNothing := func(w *world, open func() int) {
		a, b := w.client(), w.client()
		a.lock("k", w.ttl(300))
		tries := func(n int) {
			for range n {
				b.refused("k")
				_, err := b.Mutex("k", w.upTo(10, 0.01)).Lock(context.Background())
				w.is(err, context.DeadlineExceeded)
			}
		}
		tries(5)
		_, err := b.Mutex("k", w.upTo(10, 1)).Lock(context.Background())
		w.is(err, context.DeadlineExceeded)
		before, goroutines := open(), w.goroutines()
		tries(scaled(w, 100, 1000))
		const atOnce = 5 // requests whose callers have left: a pool keeps their connections
		if n := open(); n > before+atOnce {
			w.Errorf("%d descriptors or connections are open, %d were", n, before)
		}
		w.settles(goroutines + w.standing)
	}
	inFolder(t, "sqlite", func(w *world) { triesKeepNothing(w, w.descriptors) })
	inOwnRedis(t, "redis", redistest.Spec{}, func(w *world) { triesKeepNothing(w, w.redis.Clients) })
}

// descriptors is how many files of the folder this process has open.
func (w *world) descriptors() (n int) {
	w.Helper()
	const open = "/proc/self/fd"
	es, err := os.ReadDir(open)
	if err != nil {
		w.Skipf("not applicable: no /proc to count open files: %v", err)
	}
	for _, e := range es {
		file, _ := os.Readlink(filepath.Join(open, e.Name())) // it may be closed by now
		if strings.HasPrefix(file, w.dir) {
			n++
		}
	}
	return n
}
