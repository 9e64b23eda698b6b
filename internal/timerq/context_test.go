package timerq

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/internal/task"
)

func newTestTimers(t *testing.T) *Timers {
	return NewTimers(func(f func(context.Context)) bool { go f(t.Context()); return true })
}

func TestUnarmedContextNeedsNoTimer(t *testing.T) {
	timers := NewTimers(func(func(context.Context)) bool { t.Error("a timer was started"); return true })
	c := timers.WithDeadline(context.Background(), time.Now().Add(time.Hour), &Caller{Context: t.Context()})
	if err := c.Err(); err != nil {
		t.Error(err)
	}
	if c.Stop(); task.IsClosed(c.Done()) {
		t.Error("Stop has canceled the context")
	}
}

func TestUnarmedContextReportsItsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		timers := newTestTimers(t)
		expired := timers.WithDeadline(context.Background(), time.Now().Add(time.Second), nil)
		caller, cancel := context.WithCancel(t.Context())
		canceled := timers.WithDeadline(context.Background(), time.Now().Add(time.Hour), &Caller{Context: caller, OnCancel: func() {}})
		time.Sleep(time.Second)
		cancel()
		for c, want := range map[*Context]error{expired: context.DeadlineExceeded, canceled: context.Canceled} {
			if err := c.Err(); err != want || !task.IsClosed(c.Done()) {
				t.Errorf("got %v, want %v and a closed channel", err, want)
			}
		}
		time.Sleep(time.Hour)
		if err := canceled.Err(); err != context.Canceled {
			t.Errorf("after the deadline, the error has changed to %v", err)
		}
	})
}

func TestStopWaitsForOnCancel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		start := time.Now()
		c := newTestTimers(t).WithDeadline(context.Background(), start.Add(time.Hour), &Caller{Context: ctx, OnCancel: func() { time.Sleep(time.Second) }})
		cancel()
		<-c.Done()
		if c.Stop(); time.Since(start) != time.Second {
			t.Errorf("Stop returned after %v, want 1s", time.Since(start))
		}
	})
}
