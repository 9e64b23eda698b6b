package docs

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
)

// This file runs the block of guides/library.md whose work outlasts a request.

func TestBackgroundWorkRunsAfterItsStarter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lab := holdfasttest.New()
		defer lab.Close()
		ctx, locks := t.Context(), lab.Client(nil)
		var steps []string
		confirmOrder := func(context.Context) error {
			time.Sleep(time.Second)
			steps = append(steps, "confirmed")
			return nil
		}
		sendReceipt := func(ctx context.Context, _ *holdfast.Lease) error {
			steps = append(steps, "sent")
			return ctx.Err()
		}
		var wg sync.WaitGroup
		var err, sent error

		err = locks.Do(ctx, "lock:order:7", func(ctx context.Context, _ *holdfast.Lease) error {
			background := holdfast.WithoutLeases(ctx) // has the other values of ctx, and is never canceled
			wg.Go(func() { sent = locks.Do(background, "lock:order:7", sendReceipt) })
			return confirmOrder(ctx)
		})

		wg.Wait()
		if err != nil || sent != nil || !slices.Equal(steps, []string{"confirmed", "sent"}) {
			t.Errorf("the steps were %q, with the errors %v and %v", steps, err, sent)
		}
	})
}
