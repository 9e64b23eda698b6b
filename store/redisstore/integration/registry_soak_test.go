//go:build soak

package integration

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// TestListAfterClientExit checks that a lock that outlives its client is still listed,
// with the client's details. Operators look for exactly these locks.
func TestListAfterClientExit(t *testing.T) {
	onServerAndCluster(t, func(e *testEnv) {
		observer := e.open()
		// listed waits until Holders includes name, and returns that entry.
		listed := func(name string) (h holdfast.Holder) {
			testutil.Eventually(e, name+" is listed", func() bool {
				hs, err := observer.Holders(e.Context())
				if err != nil {
					e.Fatal(err)
				}
				for _, h = range hs {
					if h.Name == name {
						return true
					}
				}
				return false
			})
			if h.PID != os.Getpid() {
				e.Errorf("%q is listed with PID %d, want %d", name, h.PID, os.Getpid())
			}
			return h
		}

		released := e.open()
		e.unlock(e.lock(released, "resting", &holdfast.MutexOptions{AtLeast: time.Hour}))
		if err := released.Close(e.Context()); err != nil {
			e.Error(err)
		}
		if !listed("resting").Resting {
			e.Error("Resting = false, want true")
		}

		closed := e.open()
		e.lock(closed, "left", &holdfast.MutexOptions{TTL: time.Hour})
		ctx, cancel := context.WithTimeout(e.Context(), time.Second)
		defer cancel()
		if err := closed.Close(ctx); !errors.Is(err, context.DeadlineExceeded) {
			e.Errorf("Close with a held lock: %v, want context.DeadlineExceeded", err)
		}
		listed("left")

		// A client that crashes cannot update its record, so the record must already
		// outlast the lock.
		crashed := e.open()
		e.lock(crashed, "dead", &holdfast.MutexOptions{TTL: time.Hour})
		testutil.Eventually(e, "the registry record outlasts the lock", func() bool {
			return e.Do("PTTL", e.clientChannel("dead")).(int64) >= e.Do("PTTL", e.key("dead")).(int64)
		})
	})
}
