package transport

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/internal/timerq"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// A pendingCall is a call that is waiting for a lane or for the reply to its batch.
type pendingCall struct {
	call Call
	ctx  context.Context

	result   Result
	finished atomic.Bool   // result is set
	uses     atomic.Uint32 // counts the calls that have ended
	wakeup   chan struct{} // capacity 1; a value may also be left from an earlier use

	// resumed is set, under batcher.mu, when the call joins a batch. It counts the callers
	// of that batch that are still blocked.
	resumed *sync.WaitGroup
}

var pendingCalls = sync.Pool{New: func() any { return &pendingCall{wakeup: make(chan struct{}, 1)} }}

// finish gives the result to the caller, who may then reuse p.
func (p *pendingCall) finish() {
	p.finished.Store(true)
	task.Signal(p.wakeup)
}

// briefWait is the longest time for which a pending call ignores its deadline. Most calls end
// sooner, and so never need the timer and the channel of their context.
const briefWait = 100 * time.Millisecond

// mayWaitBriefly returns ctx if it is the engine's and its deadline is far off, and otherwise nil.
func mayWaitBriefly(ctx context.Context) *timerq.Context {
	if c, ok := ctx.(*timerq.Context); ok {
		if deadline, _ := c.Deadline(); time.Until(deadline) > 2*briefWait {
			return c
		}
	}
	return nil
}

// An alarm wakes a call unless that has ended, and its pendingCall may serve another.
type alarm struct {
	call *pendingCall
	use  uint32
}

// wakeSoonLocked wakes p after half of briefWait at least, and briefWait at most. The calls of
// that half share their timers.
func (b *batcher) wakeSoonLocked(p *pendingCall) {
	if b.alarms = append(b.alarms, alarm{p, p.uses.Load()}); len(b.alarms) > 1 {
		return
	}
	time.AfterFunc(briefWait/2, func() {
		b.mu.Lock()
		alarms := b.alarms
		b.alarms = nil
		b.mu.Unlock()
		time.AfterFunc(briefWait/2, func() {
			for _, a := range alarms {
				if a.call.uses.Load() == a.use {
					task.Signal(a.call.wakeup)
				}
			}
		})
	})
}

// await returns the result of p. If brief is not nil, the caller has called wakeSoonLocked.
func (b *batcher) await(p *pendingCall, brief *timerq.Context) Result {
	switch {
	case brief == nil:
	case brief.Canceled() == nil: // a receive is cheaper than a select
		<-p.wakeup
	default:
		select {
		case <-p.wakeup:
		case <-brief.Canceled():
		}
	}
	var closed <-chan struct{}
	if !b.transport.honorsDeadline {
		closed = b.transport.tasks.Context().Done()
	}
	for !p.finished.Load() {
		select {
		case <-p.wakeup:
		case <-p.ctx.Done():
			if b.withdraw(p) {
				return Result{Err: rediserr.Queued(p.ctx.Err())}
			}
			return Result{Err: p.ctx.Err()}
		case <-closed:
			b.withdraw(p)
			return Result{Err: driver.ErrClosed}
		}
	}
	result := p.result
	p.resumed.Done()
	p.ctx, p.call, p.result, p.resumed = nil, Call{}, Result{}, nil
	p.finished.Store(false)
	p.uses.Add(1)
	pendingCalls.Put(p)
	return result
}
