package wait

import (
	"context"
	"sync"
	"time"
)

// Limits for the polls that show the progress of a wait.
const (
	FirstPollDelay = 250 * time.Millisecond // Most waits are shorter.
	MaxPollDelay   = 10 * time.Second
)

// ShowProgress calls poll in a goroutine if progress is shown. The stop function cancels its
// context, waits for it and clears the status line.
func (w *Waiter) ShowProgress(ctx context.Context, poll func(context.Context)) (stop func()) {
	if !w.Out.ShowsProgress() {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var polling sync.WaitGroup
	polling.Go(func() { poll(ctx) })
	return func() {
		cancel()
		polling.Wait()
		w.Out.ClearStatus()
	}
}
