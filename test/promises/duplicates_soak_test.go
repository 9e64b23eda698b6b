//go:build soak

package promises

import (
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// A round trip for each call would take longer than the timeout.
func TestBurstOfTriesFindsADistantLockHeld(t *testing.T) {
	for _, store := range stores.All() {
		if store.Name == "sqlite" { // It has no network.
			continue
		}
		t.Run(store.Name, func(t *testing.T) {
			d := store.Start(t)
			lease, err := d.Client(t, nil).Mutex("k", nil).Lock(t.Context())
			servertest.Check(t, err)
			defer lease.Unlock()
			remote, link := d.Remote(t)
			mutex := remote.Client(t, nil).Mutex("k", nil)
			link.Delay(20 * time.Millisecond)
			var callers sync.WaitGroup
			var first sync.Once
			for range 200 {
				callers.Go(func() {
					if _, err := mutex.TryLock(t.Context()); !errors.Is(err, holdfast.ErrHeld) {
						first.Do(func() { t.Errorf("TryLock returned %v, want ErrHeld", err) })
					}
				})
			}
			callers.Wait()
		})
	}
}
