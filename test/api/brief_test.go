package api

import (
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// takesTicket makes a brief call for a held lock, and reports whether it joined the queue.
func (e *env) takesTicket(c *client, name string) bool {
	c.net.Forget()
	_, err := c.RWMutex(name, &holdfast.RWMutexOptions{Wait: 900 * time.Millisecond}).RLock(e.Context())
	e.wantErr(err, holdfast.ErrHeld)
	time.Sleep(time.Millisecond)
	calls := c.calls(drivertest.Try)
	return len(calls) > 0 && calls[0].Request.Queue
}

func (c *client) setLatency(d time.Duration) {
	c.net.Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{After: d} })
}

func TestCallsStillQueueAfterOneStall(t *testing.T) {
	inBubble(t, func(e *env) {
		defer e.unlock(e.lock(e.open(nil), "k", nil))
		c := e.open(nil)
		var stalled sync.WaitGroup
		c.setLatency(1500 * time.Millisecond)
		for range 10 {
			stalled.Go(func() { e.takesTicket(c, "k") })
			time.Sleep(10 * time.Millisecond)
		}
		stalled.Wait()
		c.setLatency(time.Millisecond)
		if !e.takesTicket(c, "k") {
			e.Error("the next call took no ticket")
		}
	})
}

func TestBriefWaitsSkipTheQueueOnlyWhileTheirNameIsSlow(t *testing.T) {
	inBubble(t, func(e *env) {
		holder, c := e.open(nil), e.open(nil)
		defer e.unlock(e.lock(holder, "slow", nil))
		defer e.unlock(e.lock(holder, "other", nil))
		c.setLatency(500 * time.Millisecond)
		for range 3 {
			e.takesTicket(c, "slow")
		}
		if e.takesTicket(c, "slow") || !e.takesTicket(c, "other") {
			e.Error("want a ticket only for the other name")
		}
		c.setLatency(time.Millisecond)
		e.takesTicket(c, "slow")
		if !e.takesTicket(c, "slow") {
			e.Error("no ticket after a fast reply")
		}
	})
}
