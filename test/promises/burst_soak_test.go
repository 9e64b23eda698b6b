//go:build soak

package promises

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// The server needs far longer for the burst than one request may take. A held lock stays on every
// store, and one that limits its attempts also serves all calls.
func TestSlowServerServesBurst(t *testing.T) {
	const calls, perSecond = 500, 100
	inRealTime(t, waiting, "", func(s *site) {
		ctx, c := s.within(3*time.Minute), s.Throttled(s, perSecond).Client(s, nil)
		leader, err := c.Mutex("leader", nil).Lock(ctx)
		servertest.Check(s, err)
		start, errs := time.Now(), make([]error, calls)
		var wg sync.WaitGroup
		for i := range errs {
			wg.Go(func() {
				errs[i] = c.Do(ctx, fmt.Sprint("order:", i), func(context.Context, *holdfast.Lease) error { return nil })
			})
		}
		wg.Wait()
		errs = slices.DeleteFunc(errs, func(err error) bool { return err == nil })
		s.Logf("%d of %d calls succeeded in %v", calls-len(errs), calls, time.Since(start).Round(100*time.Millisecond))
		_, paced := s.Direct().(driver.Pacer)
		for _, err := range errs {
			if paced || !errors.Is(err, holdfast.ErrUnavailable) {
				s.Errorf("%d calls failed, such as: %v", len(errs), err)
				break
			}
		}
		// The lease must also outlast the requests that the burst has left behind.
		time.Sleep(time.Until(leader.Deadline()))
		if err := leader.Check(); err != nil {
			s.Fatalf("the held lock: %v", err)
		}
		s.Unlock(leader)
	})
}
