package docs

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
)

// This file runs the blocks of guides/library.md whose work outlasts a request.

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

func runAlone(ctx context.Context, locks *holdfast.Client, serve func(context.Context) error) error {
	started := false
	err := locks.TryDo(ctx, "lock:importer", func(ctx context.Context, _ *holdfast.Lease) error {
		started = true
		return serve(ctx)
	})
	if !started && errors.Is(err, holdfast.ErrHeld) {
		return fmt.Errorf("another instance is running: %w", err)
	}
	return err
}

func TestSingleInstanceKeepsItsLockAndStopsAtALoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lab := holdfasttest.New()
		defer lab.Close()
		first, second := lab.Client(nil), lab.Client(nil)
		serve := func(ctx context.Context) error {
			<-ctx.Done()
			return ctx.Err()
		}
		ended := make(chan error)
		go func() { ended <- runAlone(t.Context(), first.Client, serve) }()
		for range 3 {
			synctest.Wait()
			runtime.GC()
			time.Sleep(time.Minute)
		}
		if err := runAlone(t.Context(), second.Client, serve); !errors.Is(err, holdfast.ErrHeld) {
			t.Errorf("the second instance got %v, want ErrHeld", err)
		}
		first.Partition()
		if err := <-ended; !errors.Is(err, holdfast.ErrLost) {
			t.Errorf("the first instance ended with %v, want ErrLost", err)
		}
	})
}
