package engine

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/timerq"
)

// Key identifies a lock and the way in which it is held.
type Key struct {
	Name string
	Kind driver.Kind
}

// WaitLimits limits one call of Lock.
type WaitLimits struct {
	Deadline   time.Time     // zero means none; it does not interrupt the first attempt
	Patience   time.Duration // how long the store may be unavailable; negative means forever
	FailIfFull bool          // a full store is retried only for fullPatience
	MaxWaiters int           // 0 means no limit
	Holding    []*Handle     // the caller's holds that its context does not carry

	// Blocked, unless nil, is called once if the first attempt ends without a grant for the caller.
	// It must not block or use the engine.
	Blocked func()

	oneAttempt bool // the call takes no ticket, and ends as if its deadline had passed
}

// Expired reports whether the deadline has passed.
func (l WaitLimits) Expired() bool { return !l.Deadline.IsZero() && !time.Now().Before(l.Deadline) }

// Lock waits in the lock's local queue until it acquires the lock, ctx is done or a
// limit is reached. It moves limits.Deadline by the time that a recovery of the store has taken.
func (e *Engine) Lock(ctx context.Context, key Key, cfg HoldConfig, limits *WaitLimits) (*Handle, error) {
	var firstUnusable time.Time
	for {
		h, err := e.acquire(ctx, key, cfg, limits)
		if errors.Is(err, driver.ErrUnavailable) && ctx.Err() == nil && limits.Expired() {
			err = lockerr.Matching(err, context.DeadlineExceeded)
		}
		if err != nil {
			return nil, err
		}
		handle, err := h.firstHandle()
		if !errors.Is(err, driver.ErrUnavailable) {
			return handle, err
		}
		// The grant arrived too late to use, which counts as an unavailable store.
		switch {
		case limits.Expired():
			return nil, lockerr.Matching(err, context.DeadlineExceeded)
		case firstUnusable.IsZero():
			firstUnusable = time.Now()
		case limits.Patience >= 0 && time.Since(firstUnusable) >= limits.Patience:
			return nil, err
		}
	}
}

// acquire joins the queue and waits for one grant.
func (e *Engine) acquire(ctx context.Context, key Key, cfg HoldConfig, limits *WaitLimits) (*hold, error) {
	// A caller cannot watch its Patience during an inline request, so the request must
	// time out first.
	timeout := cfg.requestTimeout(e.timeout)
	inline := e.canSendInline(ctx) && (limits.Patience < 0 || limits.Patience > timeout)
	w, mustRun, err := e.queues.enqueue(ctx, key, cfg, *limits, inline)
	if err != nil {
		return nil, err
	}
	if cfg.Fair {
		defer e.queues.endFairCall(w.queue)
	}
	if limits.oneAttempt {
		e.queues.expire(w)
	}
	if mustRun {
		granted := e.runInline(ctx, w)
		select {
		case <-w.ready:
			r := w.result
			if granted != nil && granted == r.hold {
				e.recycleWaiter(w)
			}
			return r.hold, r.err
		default:
		}
	}
	return e.await(ctx, w, limits)
}

// minPatienceCheck keeps a waiter with a very short Patience from spinning.
const minPatienceCheck = 50 * time.Millisecond

// await waits for w's result. If the wait ends first, it removes w from its queue.
func (e *Engine) await(ctx context.Context, w *waiter, limits *WaitLimits) (*hold, error) {
	var deadline <-chan struct{}
	var deadlineTimer *timerq.Timer
	if !limits.Deadline.IsZero() {
		deadlineTimer = e.timers.After(time.Until(limits.Deadline))
		deadline = deadlineTimer.Fired()
		defer func() {
			deadlineTimer.Stop()
			e.queues.takeExtraWait(w, &limits.Deadline)
		}()
	}
	// One timer serves the Patience and the WaitWatcher, so that short waits need no other.
	left, untilLong := timerq.Never, timerq.Never
	if limits.Patience >= 0 {
		left = limits.Patience - time.Since(w.since)
		if limits.Patience < time.Millisecond { // it would end every first request
			left = minPatienceCheck
		}
	}
	if e.waitWatcher != nil {
		untilLong = longWait - time.Since(w.since)
	}
	timer := e.timers.After(min(left, untilLong))
	var abort <-chan error
	var endWatch func()
	defer func() {
		timer.Stop()
		if endWatch != nil {
			endWatch()
		}
	}()
	var err error
	for err == nil {
		select {
		case <-w.ready:
			return w.result.hold, w.result.err
		case <-ctx.Done():
			err = e.queues.cancelError(w, lockerr.FromContext(ctx))
		case <-deadline:
			if e.queues.takeExtraWait(w, &limits.Deadline) {
				deadlineTimer = e.timers.After(time.Until(limits.Deadline))
				deadline = deadlineTimer.Fired()
				continue
			}
			deadline = nil
			e.queues.expire(w)
		case cause := <-abort:
			err = e.queues.abortError(w, cause)
		case <-timer.Fired():
			if untilLong != timerq.Never {
				if untilLong = longWait - time.Since(w.since); untilLong <= 0 {
					abort, endWatch = e.watchLongWait(w, *limits)
					untilLong = timerq.Never
				}
			}
			if limits.Patience >= 0 {
				left, err = e.queues.patienceLeft(w, limits.Patience)
			}
			timer = e.timers.After(min(max(left, minPatienceCheck), untilLong))
		}
	}
	e.queues.cancel(w)
	return nil, err
}

// TryLock makes one attempt at the lock, bypassing the local queue.
func (e *Engine) TryLock(ctx context.Context, key Key, cfg HoldConfig) (*Handle, error) {
	h, err := e.tryHold(ctx, key, cfg)
	if err != nil {
		return nil, err
	}
	return h.firstHandle()
}

func (e *Engine) tryHold(ctx context.Context, key Key, cfg HoldConfig) (*hold, error) {
	h, err := e.tryOnce(ctx, e.newRequester(key, cfg))
	if busy, ok := errors.AsType[*driver.Busy](err); ok {
		return nil, busyError(key.Kind, busy, time.Now(), nil)
	}
	return h, err
}

// tryOnce makes one attempt. A grant that arrives after ctx is done is released.
func (e *Engine) tryOnce(ctx context.Context, req *requester) (*hold, error) {
	req.due, _ = ctx.Deadline()
	var try struct {
		decided atomic.Bool           // set by the reply or by the cancellation, whichever is first
		refusal atomic.Pointer[error] // of the recovery that the attempt has waited for
	}
	reply := make(chan result, 1)
	run, caller := e.tasks.startAcquisition, context.Context(nil)
	if e.canSendInline(ctx) {
		run, caller = e.tasks.runAcquisition, ctx
	}
	started := run(func(context.Context) {
		h, err := req.sendSoon(ctx, caller)
		if err != nil {
			h, err = req.afterRecovery(ctx, caller, err, &try.refusal)
		}
		err = lockerr.RetryUntil(ctx, req.last.NotAfter, err, func(context.Context) (err error) {
			req.retrying = true
			if h, err = req.send(req.values, caller, false); err != nil {
				h, err = req.afterRecovery(ctx, caller, err, &try.refusal)
			}
			return err
		})
		if err != nil {
			req.abandon()
		} else {
			e.queues.setHeld(req.key, h)
		}
		if !try.decided.CompareAndSwap(false, true) && h != nil {
			h.discard()
		}
		reply <- result{h, err}
	})
	if !started {
		return nil, driver.ErrClosed
	}
	select {
	case r := <-reply:
		if r.err == nil || ctx.Err() == nil {
			return r.hold, r.err
		}
	case <-ctx.Done():
		if !try.decided.CompareAndSwap(false, true) {
			if r := <-reply; r.err == nil {
				return r.hold, nil
			}
		}
	}
	if refusal := try.refusal.Load(); refusal != nil {
		return nil, lockerr.WithContextError(lockerr.FromStore(*refusal), lockerr.FromContext(ctx))
	}
	return nil, lockerr.FromContext(ctx)
}

// valuesOf returns ctx without its cancellation.
func valuesOf(ctx context.Context) context.Context {
	if ctx == context.Background() {
		return ctx
	}
	return context.WithoutCancel(ctx)
}

// fastReply is the latency below which a cancelable caller sends requests inline.
const fastReply = 5 * time.Millisecond

// canSendInline reports whether the caller may send its request from its own goroutine.
// That saves a goroutine switch, which can take as long as a request to a nearby store.
//
// A canceled caller must return at once, so the store must be able to abort the request.
// An abort costs a connection and leaves the outcome unknown. It is risked only while
// replies are fast, which makes it rare, or while requests travel in batches, which a caller
// can leave without an abort.
func (e *Engine) canSendInline(ctx context.Context) bool {
	return ctx.Done() == nil || e.leaver != nil && e.fast.Load()
}
