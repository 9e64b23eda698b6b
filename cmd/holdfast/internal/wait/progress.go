package wait

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/internal/task"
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
	stopPolling := task.Start(ctx, poll)
	return func() {
		stopPolling()
		w.Out.ClearStatus()
	}
}
