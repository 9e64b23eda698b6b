//go:build soak

package drillcmd

import (
	"context"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/memstore"
)

func TestMemoryDoesNotGrowWithTheDuration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer()
		w, err := startWorkload(t.Context(), "drill", defaultTTL, func(_ context.Context, o holdfast.Options) (*holdfast.Client, error) {
			return holdfast.New(server.Store(), &o)
		})
		if err != nil {
			t.Fatal(err)
		}
		defer w.finish()
		heapAfter := func(d time.Duration) uint64 {
			time.Sleep(d)
			runtime.GC()
			runtime.GC() // The first one only queues the leases' cleanups.
			var m runtime.MemStats
			runtime.ReadMemStats(&m)
			return m.HeapAlloc
		}
		early, late := heapAfter(defaultLength), heapAfter(9*defaultLength)
		t.Logf("the heap has %d kB, and then %d kB after %d leases", early>>10, late>>10, w.ledger.counts().leases)
		if late > early+256<<10 {
			t.Error("the heap has grown")
		}
	})
}
