//go:build soak && unix

package promises

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

// A server that resumes has requests whose callers have given up, and their releases, all at once.
func TestCallsThatFailInAStallLeaveNoLock(t *testing.T) {
	const clients, calls, interval = 4, 70, 100 * time.Millisecond
	inRealTime(t, busy|ownServers, "", func(s *site) {
		name := func(client, call int) string { return fmt.Sprintf("order:%d:%d", client, call) }
		var wg sync.WaitGroup
		var all []*holdfast.Client
		for range clients {
			all = append(all, s.client())
		}
		for i, c := range all {
			for j := range calls {
				wg.Go(func() {
					time.Sleep(time.Duration(j) * interval)
					if lease, err := c.Mutex(name(i, j), &holdfast.MutexOptions{Patience: -1}).TryLock(s.Context()); err == nil {
						_ = lease.Unlock() // The client repeats a release that fails.
					}
				})
			}
		}
		time.Sleep(5 * interval)
		s.Deployment.Pause(s, calls*interval)
		ctx := s.within(defaultTTL / 2) // A stranded lock has not expired by then.
		wg.Wait()

		next := s.client()
		for i := range clients {
			for j := range calls {
				lease, err := next.Mutex(name(i, j), nil).Lock(ctx)
				if err != nil {
					s.Fatal(err)
				}
				s.Unlock(lease)
			}
		}
	})
}
