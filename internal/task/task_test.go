package task_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
)

func TestStopCancelsACallAndWaitAwaitsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := task.NewGroup()
		ctx, leave, err := g.Enter(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		var waited atomic.Bool
		go func() {
			g.Stop()
			g.Wait()
			waited.Store(true)
		}()
		synctest.Wait()
		if ctx.Err() == nil || waited.Load() {
			t.Errorf("during the call: context error %v, Wait returned %v; want an error and false", ctx.Err(), waited.Load())
		}
		leave()
		synctest.Wait()
		if !waited.Load() {
			t.Error("Wait did not return after the call")
		}
	})
}

func TestStoppedGroupStartsNothing(t *testing.T) {
	g := task.NewGroup()
	g.Stop()
	if g.Go(func() {}) {
		t.Error("Go = true, want false")
	}
	if _, _, err := g.Enter(t.Context()); !errors.Is(err, driver.ErrClosed) {
		t.Errorf("Enter: %v, want ErrClosed", err)
	}
}
