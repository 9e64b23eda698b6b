package engine

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/engine/pacer"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/internal/timerq"
)

// requester sends acquire requests under one owner ID, until one is granted or the ID
// is abandoned. Only one goroutine uses it at a time.
type requester struct {
	engine   *Engine
	key      Key
	cfg      HoldConfig
	owner    string
	values   context.Context // the latest caller's context; only its values are used
	due      time.Time       // the deadline of that context, or zero
	last     driver.Request
	after    *driver.Busy // the latest one
	queue    bool         // requests join the store's queue
	fair     bool         // requests pass no ticket
	queued   bool         // the store may have a ticket for the owner
	ticket   bool         // the latest reply confirmed that ticket
	advance  bool         // see mayAdvance
	notified bool         // the store may have answered the latest Try without a request
	retrying bool         // requests keep the deadline of the previous one

	block      int           // the number of tokens to request
	lastWaiter uint64        // see hold.lastWaiter
	suspended  time.Duration // the clock's suspended time before the latest request
	queuedAt   time.Time     // when queued was set
	latency    time.Duration // of the latest request

	restEnd time.Time // see recordRest
	rested  bool      // the latest hold that the owner knows of had ended its work

	caller   timerq.Caller     // aborts an inline request
	slot     *pacer.Slot       // for the next call of send; may be nil
	recovery *lockerr.Recovery // see afterRecovery; may be nil
	endWait  func()            // see driver.WaitTracker; may be nil

	// strayUntil is the time until which a stray request, one that was duplicated or
	// got no reply, can still acquire the lock. It is zero if there is none.
	strayUntil time.Time
}

func (e *Engine) newRequester(key Key, cfg HoldConfig) *requester {
	r, _ := e.requesters.Get().(*requester)
	if r == nil {
		fresh := new(requester)
		fresh.caller.OnCancel = func() { e.leaver.Leave(fresh.owner) }
		r = fresh
	}
	r.engine, r.key, r.cfg, r.block, r.owner = e, key, cfg, 1, e.newOwner(cfg)
	r.fair = cfg.Fair
	return r
}

// newOwner returns an owner ID, which tells inspectors when to expect the renewals of its hold.
func (e *Engine) newOwner(cfg HoldConfig) string {
	if cfg.NoRenew {
		return ownerid.New(e.clientID)
	}
	return ownerid.NewRenewed(e.clientID, cfg.TTL)
}

// recycle makes r available for another owner ID.
func (r *requester) recycle() {
	r.untrackWait()
	e := r.engine
	*r = requester{caller: timerq.Caller{OnCancel: r.caller.OnCancel}}
	e.requesters.Put(r)
}

// trackWait tells the store, once, that the owner waits.
func (r *requester) trackWait() {
	if t := r.engine.tracker; t != nil && !r.fair && r.endWait == nil {
		r.endWait = t.BeginWait(r.key.Name, r.owner)
	}
}

func (r *requester) untrackWait() {
	if r.endWait != nil {
		r.endWait()
	}
}

func (r *requester) hasTicket() bool { return r != nil && r.ticket }

// send makes one attempt. If caller is not nil, the attempt is aborted when it is done.
// If handoff is set, the store may answer with a grant that it was notified of.
func (r *requester) send(values, caller context.Context, handoff bool) (*hold, error) {
	if r.slot != nil {
		defer r.leaveSlot()
		if r.slot.Err != nil {
			return nil, r.slot.Err
		}
	}
	if err := r.checkStayOut(); err != nil {
		return nil, err
	}
	g, err := r.try(values, caller, handoff && r.ticket && r.cfg.acceptsNotified())
	if err == nil && r.last.Handoff && r.cfg.needsConfirmation(g.Validity) {
		g, err = r.try(values, caller, false)
	}
	if err != nil {
		return nil, err
	}
	h := r.newHold(g)
	r.engine.floors.raise(r.key.Name, h.turn.token+int64(h.turn.spare), h.granted)
	return h, nil
}

// acceptsNotified reports whether a request for c may be answered with a notified grant. NoRenew
// and MinHold need their TTL to count from the latest request.
func (c HoldConfig) acceptsNotified() bool { return !c.NoRenew && c.MinHold == 0 }

// mayAdvance reports whether a call that waits until the given time, which may be zero, may confirm
// its TTL in advance. A program that exits when its wait has timed out could otherwise be granted the
// whole TTL before its ticket is withdrawn.
func (c HoldConfig) mayAdvance(until time.Time) bool {
	endsSoon := !until.IsZero() && time.Until(until) < 250*time.Millisecond
	return c.acceptsNotified() && !endsSoon
}

// try calls Store.Try once.
func (r *requester) try(values, caller context.Context, handoff bool) (driver.Grant, error) {
	e := r.engine
	timeout := r.cfg.requestTimeout(e.timeout)
	sent := r.prepare(values, timeout, handoff)
	ctx := r.newContext(caller)
	defer ctx.Stop() // it waits for Leave, which could otherwise abort this owner's next request
	g, err := e.store.Try(ctx, r.last)
	r.latency = time.Since(sent)
	if r.slot != nil {
		r.slot.Record(ctx, r.latency, e.explainTimeout(ctx, timeout, err))
	}
	r.notified = r.last.Handoff && (err != nil || g.Validity.Sent.Before(sent))
	if !r.notified {
		update(&e.fast, ctx.Err() == nil && (r.latency < fastReply || e.neededNoLeave(ctx)))
		if _, busy := errors.AsType[*driver.Busy](err); busy || err == nil {
			e.brief.recordLatency(r.key.Name, sent, r.latency)
		}
	}
	if err != nil {
		return driver.Grant{}, r.recordError(e.explainTimeout(ctx, timeout, err))
	}
	e.MarkContacted()
	r.recordAdmission()
	if g.Copies {
		r.strayUntil = r.last.NotAfter
	}
	return g, nil
}

// newContext returns the context for r.last, which ends with caller unless that is nil.
func (r *requester) newContext(caller context.Context) *timerq.Context {
	e := r.engine
	if caller == nil || caller.Done() == nil {
		values := r.values
		if !r.due.IsZero() && r.due.Before(r.last.NotAfter) {
			values = lockerr.WithDue(values, r.due)
		}
		return e.timers.WithDeadline(values, r.last.NotAfter, nil)
	}
	r.caller.Context = caller
	ctx := e.timers.WithDeadline(r.values, r.last.NotAfter, &r.caller)
	if _, ok := e.leaver.(armingLeaver); !ok {
		ctx.Arm()
	}
	return ctx
}

// An armingLeaver arms the context of Try before it depends on Leave. The driver's
// contract does not require that, so the engine arms the contexts of other stores itself.
type armingLeaver interface{ ArmsContexts() }

// neededNoLeave reports whether a request could have been canceled without Leave, as in a batch.
func (e *Engine) neededNoLeave(ctx *timerq.Context) bool {
	_, arms := e.leaver.(armingLeaver)
	return arms && !ctx.Armed()
}

// prepare sets r.last to the next request, and returns the time. It is separate from try to
// keep that frame small: a few more bytes double the stack of every waiting caller.
func (r *requester) prepare(values context.Context, timeout time.Duration, handoff bool) time.Time {
	e := r.engine
	r.values = values
	suspended, sent := e.clock.Suspended(), time.Now()
	// A notified grant counts from an earlier request, so it would ignore a suspend since then.
	handoff = handoff && suspended == r.suspended
	r.suspended, r.ticket = suspended, false
	r.rested = r.rested || sent.Before(r.restEnd)
	if r.retrying {
		timeout = r.last.NotAfter.Sub(sent)
	} else if r.slot != nil {
		timeout = r.slot.Deadline(timeout).Sub(sent)
	}
	r.last = driver.Request{
		Name: r.key.Name, Kind: r.key.Kind, Owner: r.owner, TTL: r.cfg.TTL,
		NotAfter: sent.Add(timeout), Floor: e.floors.of(r.key.Name).Load(), Block: r.block,
		Queue: r.queue, Fair: r.fair, Handoff: handoff, Advance: r.advance, AtLeast: r.cfg.MinHold,
		Permits: r.cfg.Permits, Capacity: r.cfg.Capacity, After: r.after,
	}
	return sent
}

func (r *requester) newHold(g driver.Grant) *hold {
	record := g.Hold
	record.Name, record.Kind, record.Owner = r.key.Name, r.key.Kind, cmp.Or(record.Owner, r.owner)
	record.Token, record.TTL, record.NotAfter = g.First, r.cfg.TTL, r.last.NotAfter
	h := &hold{
		engine:   r.engine,
		cfg:      r.engine.sharedConfig(r.cfg),
		record:   record,
		session:  g.Validity.Session,
		values:   r.values,
		granted:  r.engine.clock.Now(),
		latency:  r.latency,
		validity: r.cfg.validity(g.Validity, r.suspended),
		turn:     turn{token: g.First},
	}
	if !r.strayUntil.IsZero() {
		h.strayUntil = new(r.strayUntil)
	}
	if r.block > 1 && g.Last > g.First {
		h.record.Token = cmp.Or(g.Hold.Token, g.Last)
		h.turn.next, h.turn.spare = g.First+1, int16(min(g.Last-g.First, driver.MaxBlock))
		h.lastWaiter.Store(r.lastWaiter)
		// A notified grant takes one round trip, like a refill, and does not show the latency.
		if r.engine.refiller != nil && !r.notified {
			h.turn.refills = maxRefills
		}
	}
	h.timer.Value, h.handles = h, h.handleBuf[:0]
	return h
}

// recordError records whether the store replied and whether the request may have
// acquired the lock. It returns the error for the caller.
func (r *requester) recordError(err error) error {
	busy, isBusy := errors.AsType[*driver.Busy](err)
	switch {
	case isBusy && busy.Erased:
		r.queued = r.queued || r.queue && !r.rechecks() // a refused recheck leaves no ticket
		r.stayOut(busy)
		r.engine.MarkContacted()
		return err
	case isBusy:
		r.recordAdmission()
		r.recordRest(busy)
		if r.queue && !r.queued {
			r.queuedAt = time.Now()
		}
		r.queued, r.after = r.queue, busy
		r.ticket = busy.Position > 0
		r.engine.MarkContacted()
		return err
	case errors.Is(err, driver.ErrUnavailable), errors.Is(err, driver.ErrClosed):
		if lockerr.AsksForRetry(err) {
			r.engine.MarkContacted()
		}
	case errors.Is(err, driver.ErrKind), errors.Is(err, driver.ErrCorrupt), errors.Is(err, driver.ErrRefused):
		r.engine.MarkContacted()
	case errors.Is(err, driver.ErrNotReplicated), errors.Is(err, driver.ErrTemporary):
		r.engine.MarkContacted()
		r.strayUntil = r.last.NotAfter
	default: // ErrUnknown, or an error that the contract does not allow
		r.strayUntil = r.last.NotAfter
	}
	return lockerr.FromStore(err)
}

// abandon has the reaper release the owner's ticket and anything that a stray request
// acquires. The owner ID must not be used again.
func (r *requester) abandon() {
	r.untrackWait()
	if r.strayUntil.IsZero() && !r.queued {
		return
	}
	unanswered := r.strayUntil.Equal(r.last.NotAfter)
	r.engine.reaper.add(time.Now(), &pendingRelease{
		record: driver.Hold{
			Name: r.key.Name, Kind: r.key.Kind, Owner: r.owner, TTL: r.cfg.TTL, NotAfter: r.last.NotAfter,
		},
		values:      r.values,
		strayUntil:  r.strayUntil,
		acceptsLate: unanswered && r.engine.profile.Has(driver.LateDuplicates),
		expiry:      time.Now().Add(r.cfg.TTL),
	})
}
