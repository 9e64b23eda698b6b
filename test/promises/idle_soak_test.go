//go:build soak && unix

package promises

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestClosedIdleConnectionsFailNoCall(t *testing.T) {
	inRealTime(t, waiting, "", func(s *site) {
		t := s.T
		linked, links := s.Linked()
		c := linked.Client(t, nil)
		for how, end := range map[string]func(*servertest.Link){"close": (*servertest.Link).HangUp, "reset": (*servertest.Link).Reset} {
			for _, idle := range []time.Duration{20 * time.Millisecond, 1200 * time.Millisecond} {
				disconnect := func() {
					fillPool(t, c)
					links.Each(end)
					time.Sleep(idle)
				}
				disconnect()
				lease, err := c.Mutex(fmt.Sprint(how, idle), nil).TryLock(t.Context())
				if err == nil {
					disconnect()
					err = lease.Unlock()
				}
				if err != nil {
					t.Errorf("%v after a %s: %v", idle, how, err)
				}
			}
		}
	})
}

// fillPool leaves c with several idle connections, if its store has a pool.
func fillPool(t *testing.T, c *holdfast.Client) {
	var wg sync.WaitGroup
	for i := range 8 {
		wg.Go(func() {
			if err := c.Do(t.Context(), fmt.Sprint("fill", i), func(context.Context, *holdfast.Lease) error { return nil }); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
}
