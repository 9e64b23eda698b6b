package timerq

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestDerivedContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		timers := newTestTimers(t)
		parent := timers.WithDeadline(context.Background(), time.Now().Add(time.Second), nil)
		child, cancel := context.WithCancel(parent)
		defer cancel()
		if stop := parent.AfterFunc(func() { t.Error("a stopped function ran") }); !stop() || stop() {
			t.Error("stop did not succeed exactly once")
		}
		if <-child.Done(); child.Err() != context.DeadlineExceeded {
			t.Errorf("the child ended with %v", child.Err())
		}
		late := make(chan struct{})
		parent.AfterFunc(func() { close(late) })
		<-late
	})
}
