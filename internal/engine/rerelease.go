package engine

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// A failed release is repeated by the reaper, and by Unlock if it is called again. A repeated
// request may find no hold, and Unlock must then say whether the work was protected.
//
// The work ended at the first Unlock, which was before the hold's deadline. So it was protected
// unless the store had lost the hold or an operator had freed it, whoever has the lock now. If
// an earlier request may have run, that explains the missing hold without such a fault, and
// Unlock succeeds unless there is a sign of one.

// rerelease is the state of a release whose first request has failed.
type rerelease struct {
	hold     *hold
	unlocked time.Time // when Unlock was first called, on the engine's clock
	inFlight counter

	mu         sync.Mutex // guards the fields below
	mayHaveRun bool       // a request failed with an unknown outcome
	reply      driver.Released
	repliedAt  time.Time // zero until there is a reply
}

// send repeats the release. It keeps the first reply, or the one that freed the hold.
func (r *rerelease) send(ctx context.Context, request driver.Hold) (driver.Released, error) {
	e := r.hold.engine
	r.inFlight.add(1)
	defer r.inFlight.add(-1)
	reply, err := e.store.Release(ctx, request)
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case err != nil:
		r.mayHaveRun = r.mayHaveRun || mayHaveRun(err)
	case reply.Freed || r.repliedAt.IsZero():
		r.reply, r.repliedAt = reply, e.clock.Now()
	}
	return reply, err
}

// confirm returns nil once there is a reply for result to judge.
func (r *rerelease) confirm(ctx context.Context, request driver.Hold) error {
	if replied, _ := r.progress(); !replied {
		_, err := r.send(ctx, request)
		if replied, _ = r.progress(); !replied {
			return err
		}
	}
	// Only the reaper's request, which may be in flight, can still explain a missing hold.
	if _, explained := r.progress(); !explained && r.inFlight.wait(ctx) != nil {
		return driver.ErrUnknown
	}
	return nil
}

func (r *rerelease) progress() (replied, explained bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return !r.repliedAt.IsZero(), r.reply.Freed || r.mayHaveRun
}

// result returns the result of a repeated Unlock, after confirm has succeeded.
func (r *rerelease) result() error {
	r.mu.Lock()
	reply, repliedAt, mayHaveRun := r.reply, r.repliedAt, r.mayHaveRun
	r.mu.Unlock()
	h := r.hold
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case reply.Freed:
		return nil
	case !mayHaveRun && repliedAt.Before(h.validity.deadline):
		return errGone // as for a first release
	case reply.Token == h.record.Token: // nobody has acquired the lock since
		return nil
	case h.release.reported, h.cause == driver.ErrRevoked: // an operator may have freed it
		return driver.ErrUnknown
	case !mayHaveRun, h.tokenShowsFaultLocked(reply.Token, r.unlocked):
		return driver.ErrUnknown
	}
	return nil
}

// tokenShowsFaultLocked reports whether the lock's latest token suggests that the store lost
// its data, or granted the lock to another owner before the given time.
func (h *hold) tokenShowsFaultLocked(latest int64, unlocked time.Time) bool {
	profile := h.engine.profile
	shared := h.record.Kind == driver.Read || h.record.Kind == driver.Permit || h.downgrade != downgradeNotSent
	switch {
	case latest == 0: // other stores need not report a token
		return profile.Has(driver.LosesOnEviction)
	case latest < h.record.Token:
		return true
	case shared || !profile.Has(driver.TokenNeedsClock):
		return false
	}
	// Such tokens are at least the store's time in microseconds.
	held := unlocked.Sub(h.granted) - h.turn.start
	return float64(latest-h.turn.token) < float64(held.Microseconds())*(1-h.cfg.DriftRate)
}
