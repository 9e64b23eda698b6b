package task_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/internal/task"
)

func TestStopOfStartCancelsAndWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ended := false
		task.Start(t.Context(), func(ctx context.Context) {
			<-ctx.Done()
			time.Sleep(time.Second)
			ended = true
		})()
		if !ended {
			t.Error("stop returned before the function")
		}
		time.Sleep(time.Second)
	})
}

func TestAbandonDiscardsOnlyALateResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		discarded := make(chan int, 2)
		call := func(n int) (int, error) {
			return task.Abandon(ctx, func() (int, error) { time.Sleep(2 * time.Second); return n, nil }, func(n int) { discarded <- n })
		}
		if n, err := call(1); n != 1 || err != nil {
			t.Errorf("in time: %d, %v; want 1", n, err)
		}
		if n, err := call(2); n != 0 || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("late: %d, %v; want the context's error", n, err)
		}
		if synctest.Sleep(time.Minute); len(discarded) != 1 || <-discarded != 2 {
			t.Error("did not discard just the late result")
		}
	})
}
