package daemon

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestCachedCheckIsRareAndKeepsNoCallerWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls atomic.Int32
		broken := errors.New("broken")
		c := &cachedCheck{maxAge: 3 * time.Second, patience: time.Second, check: func() error {
			if calls.Add(1) == 1 {
				return broken
			}
			time.Sleep(5 * time.Second)
			return nil
		}}
		for i, step := range []struct {
			pause time.Duration
			err   error
			calls int32
		}{{0, broken, 1}, {2 * time.Second, broken, 1}, {time.Second, broken, 2}, {0, broken, 2}, {4 * time.Second, nil, 2}} {
			time.Sleep(step.pause)
			if err := c.result(); err != step.err || calls.Load() != step.calls {
				t.Errorf("step %d: got %v after %d checks, want %+v", i, err, calls.Load(), step)
			}
		}
	})
}
