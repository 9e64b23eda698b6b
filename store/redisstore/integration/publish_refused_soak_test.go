//go:build soak

package integration

import (
	"context"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// The waiter is subscribed and has a ticket, so each release tries to notify it.
func TestRefusedNotificationFailsNoRelease(t *testing.T) {
	t.Parallel()
	type lock func(*holdfast.Client, context.Context) (*holdfast.Lease, error)
	read := func(c *holdfast.Client, ctx context.Context) (*holdfast.Lease, error) {
		return c.RWMutex("k", nil).RLock(ctx)
	}
	write := func(c *holdfast.Client, ctx context.Context) (*holdfast.Lease, error) {
		return c.RWMutex("k", nil).Lock(ctx)
	}
	mutex := func(c *holdfast.Client, ctx context.Context) (*holdfast.Lease, error) {
		return c.Mutex("k", nil).Lock(ctx)
	}
	permit := func(c *holdfast.Client, ctx context.Context) (*holdfast.Lease, error) {
		return c.Semaphore("k", 1, nil).Acquire(ctx, 1)
	}
	lead := func(c *holdfast.Client, ctx context.Context) (*holdfast.Lease, error) {
		return c.Election("k", nil).Campaign(ctx, "v")
	}
	for name, locks := range map[string][2]lock{
		"mutex": {mutex, mutex}, "reader": {read, write}, "writer": {write, read}, "permit": {permit, permit}, "leader": {lead, lead},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := redistest.Start(t, redistest.Spec{Args: []string{"--rename-command", "PUBLISH", ""}})
			holder, waiter := openURL(t, s.URL()), openURL(t, s.URL())
			held, err := locks[0](holder, t.Context())
			servertest.Check(t, err)
			next := async(func() error {
				l, err := locks[1](waiter, t.Context())
				if err != nil {
					return err
				}
				return l.Unlock()
			})
			testutil.Eventually(t, "the waiter has a ticket", func() bool {
				ws, _ := holder.Waiters(t.Context(), "k")
				return len(ws) > 0
			})
			servertest.Check(t, held.Unlock())
			servertest.Check(t, testutil.Receive(t, "the waiter's turn", next))

			latch := holder.Latch("latch", nil)
			_, err = latch.Set(t.Context(), 1)
			servertest.Check(t, err)
			_, err = latch.CountDown(t.Context())
			servertest.Check(t, err)
		})
	}
}
