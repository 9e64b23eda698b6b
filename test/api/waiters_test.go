package api

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
)

func TestWaitersAreListedUntilTheyStop(t *testing.T) {
	inBubble(t, func(e *env) {
		holder := e.open(nil)
		l := e.lock(holder, "k", nil)
		want := func(want ...holdfast.Waiter) {
			e.Helper()
			synctest.Wait()
			h, err := holder.Holder(e.Context(), "k")
			e.noErr(err)
			got, err := holder.Waiters(e.Context(), "k")
			e.noErr(err)
			same := func(a, b holdfast.Waiter) bool { return a.Owner == b.Owner && a.Since.Equal(b.Since) && a.PID == h.PID }
			if h.Waiters != len(want) || !slices.EqualFunc(got, want, same) {
				e.Errorf("the count is %d and the list %+v, want %+v", h.Waiters, got, want)
			}
		}
		wait := func(c *client, fair bool) (holdfast.Waiter, context.CancelFunc) {
			ctx, cancel := context.WithCancel(e.Context())
			go c.Mutex("k", &holdfast.MutexOptions{Fair: fair}).Do(ctx, func(ctx context.Context, _ *holdfast.Lease) error {
				<-ctx.Done()
				return nil
			})
			w := holdfast.Waiter{Owner: c.ID()[:8], Since: time.Now()}
			time.Sleep(time.Minute) // several retries
			return w, cancel
		}
		a, b := e.open(nil), e.open(nil)
		first, cancelFirst := wait(a, false)
		second, cancelSecond := wait(b, false)
		fair, cancelFair := wait(b, true)
		want(fair, first, second)
		cancelFair()
		cancelFirst()
		want(second)
		e.unlock(l)
		want()
		cancelSecond()
		l = e.lock(holder, "k", nil)
		want()
		e.unlock(l)
	})
}
