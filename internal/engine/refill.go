package engine

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// A refill reserves another block of tokens for a hold whose block has no waiter left. It takes
// one round trip, where a release and a new grant take two. The request follows the calls that
// will use the tokens, and the store checks the owner, so the tokens are ordered like a grant's.

const (
	// maxRefills keeps other clients from waiting for the whole handoffWindow near a fast store.
	maxRefills = 3
	// refillTimeout leaves most of the time of Unlock for the release that follows a failure.
	refillTimeout = 250 * time.Millisecond
)

// canRefillLocked reports whether the reply to a refill is likely to come within handoffWindow.
func (h *hold) canRefillLocked(now time.Time) bool {
	return h.turn.refills > 0 && h.fitsAnotherTurnLocked(now.Add(h.latency))
}

// refillOrRelease finishes the Unlock of the last handle, and returns its result.
func (h *hold) refillOrRelease(hd *Handle, now time.Time) error {
	if h.refill(now) && h.engine.queues.hasSuccessor(h) {
		h.passOn(h.engine.clock.Now())
		return nil
	}
	h.mu.Lock()
	h.beginReleaseLocked(hd, now)
	h.mu.Unlock()
	return h.releaseNow(now)
}

// refill gets tokens for the present waiters of h, which has no handles. It reports whether h can
// be passed on. It needs no retry and returns no error, because h is otherwise released.
func (h *hold) refill(now time.Time) bool {
	e := h.engine
	size, lastWaiter := e.queues.planBlock(h.queue, *h.cfg)
	if size < 2 {
		return false
	}
	var first, last int64
	err := driver.ErrClosed
	e.tasks.run(func() {
		r := driver.Request{
			Name: h.record.Name, Kind: h.record.Kind, Owner: h.record.Owner, TTL: h.cfg.TTL, Block: size,
			Floor:    max(h.record.Token, e.floors.of(h.record.Name).Load()),
			NotAfter: time.Now().Add(min(refillTimeout, e.timeout, h.remaining(now)/4)),
		}
		ctx := e.timers.WithDeadline(h.values, r.NotAfter, nil)
		defer ctx.Stop()
		first, last, err = e.refiller.Refill(ctx, r)
	})
	if err != nil || first <= h.record.Token {
		return false
	}
	now = e.clock.Now()
	e.floors.raise(h.record.Name, last, now)
	h.lastWaiter.Store(lastWaiter)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.record.Token = last
	if h.turn.refills == 0 { // an Extend has raced with Unlock
		return false
	}
	h.turn.next, h.turn.spare = first, int16(min(last-first+1, driver.MaxBlock))
	h.turn.refills--
	return h.canPassLocked(now)
}
