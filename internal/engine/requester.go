package engine

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/ownerid"
)

// requester sends acquire requests under one owner ID, until one is granted or the ID
// is abandoned. Only one goroutine uses it at a time.
type requester struct {
	engine *Engine
	key    Key
	cfg    HoldConfig
	owner  string
	values context.Context // of the most recent caller
	last   driver.Request
	queue  bool // requests join the store's queue
	queued bool // the store may have a ticket for the owner

	// strayUntil is the time until which a stray request, one that was duplicated or
	// got no reply, can still acquire the lock. It is zero if there is none.
	strayUntil time.Time
}

func (e *Engine) newRequester(key Key, cfg HoldConfig) *requester {
	return &requester{engine: e, key: key, cfg: cfg, owner: ownerid.New(e.clientID)}
}

// send sends one request. If caller is not nil, the request is aborted when it is done.
func (r *requester) send(values, caller context.Context) (*hold, error) {
	e := r.engine
	timeout := r.cfg.requestTimeout(e.timeout)
	ctx := e.timers.WithTimeout(values, timeout)
	defer ctx.Stop()
	if caller != nil && caller.Done() != nil {
		aborted := make(chan struct{})
		stop := context.AfterFunc(caller, func() {
			ctx.Cancel()
			e.leaver.Leave(r.owner)
			close(aborted)
		})
		defer func() {
			if !stop() {
				<-aborted // otherwise Leave could abort this owner's next request
			}
		}()
	}
	r.values = values
	suspended, sent := e.clock.Suspended(), time.Now()
	r.last = driver.Request{
		Name: r.key.Name, Kind: r.key.Kind, Owner: r.owner, TTL: r.cfg.TTL,
		NotAfter: sent.Add(timeout), Floor: e.tokenFloor.Load(), Block: 1,
		Queue: r.queue, AtLeast: r.cfg.MinHold,
	}
	g, err := e.store.Try(ctx, r.last)
	e.fast.Store(ctx.Err() == nil && time.Since(sent) < fastReply)
	if err != nil {
		note := ""
		if timeout < e.timeout {
			note = ", a third of the TTL"
		}
		return nil, r.recordError(explainTimeout(err, ctx.Err(), timeout, note))
	}
	e.MarkContacted()
	e.raiseTokenFloor(g.First)
	if g.Copies {
		r.strayUntil = r.last.NotAfter
	}
	return r.newHold(g, sent, suspended), nil
}

func (r *requester) newHold(g driver.Grant, sent time.Time, suspended time.Duration) *hold {
	record := g.Hold
	record.Name, record.Kind, record.Owner = r.key.Name, r.key.Kind, cmp.Or(record.Owner, r.owner)
	record.Token, record.TTL, record.NotAfter = g.First, r.cfg.TTL, r.last.NotAfter
	h := &hold{
		engine:     r.engine,
		cfg:        r.cfg,
		record:     record,
		session:    g.Validity.Session,
		values:     r.values,
		granted:    r.engine.clock.Now(),
		latency:    time.Since(sent),
		strayUntil: r.strayUntil,
		validity:   r.cfg.validity(g.Validity, suspended),
	}
	h.timer.Value = h
	return h
}

// recordError records whether the store replied and whether the request may have
// acquired the lock. It returns the error for the caller.
func (r *requester) recordError(err error) error {
	_, busy := errors.AsType[*driver.Busy](err)
	switch {
	case busy:
		r.queued = r.queue
		r.engine.MarkContacted()
		return err
	case errors.Is(err, driver.ErrUnavailable), errors.Is(err, driver.ErrClosed):
	case errors.Is(err, driver.ErrKind), errors.Is(err, driver.ErrCorrupt), errors.Is(err, driver.ErrRefused):
		r.engine.MarkContacted()
	case errors.Is(err, driver.ErrNotReplicated):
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
	if r.strayUntil.IsZero() && !r.queued {
		return
	}
	r.engine.reaper.add(time.Now(), &pendingRelease{
		record: driver.Hold{
			Name: r.key.Name, Kind: r.key.Kind, Owner: r.owner, TTL: r.cfg.TTL, NotAfter: r.last.NotAfter,
		},
		values:     r.values,
		strayUntil: r.strayUntil,
		expiry:     time.Now().Add(r.cfg.TTL),
	})
}
