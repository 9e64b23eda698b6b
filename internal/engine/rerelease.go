package engine

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// A failed release is repeated by the reaper, and by Unlock if it is called again. A repeated
// request may find no hold, and Unlock must then say whether the work was protected.
//
// An earlier request may have released the hold, or the store may have lost it during the work.
// The difference matters only if another owner has acquired the lock, so Unlock succeeds if the
// store shows that none has.

// rerelease is the state of a release whose first request has failed.
type rerelease struct {
	hold     *hold
	inFlight counter

	mu          sync.Mutex // guards the fields below
	mayHaveRun  bool       // a request failed with an unknown outcome
	reply       driver.Released
	repliedAt   time.Time // zero until there is a reply
	noSuccessor bool      // see findSuccessor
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

// retry calls confirm for as long as the store asks for a retry, as it may have done with err.
func (r *rerelease) retry(ctx context.Context, request driver.Hold, err error) error {
	end, _ := ctx.Deadline()
	return lockerr.RetryUntil(ctx, end, err, func(ctx context.Context) error { return r.confirm(ctx, request) })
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
	return r.findSuccessor(ctx)
}

// findSuccessor looks for a later holder in a store that keeps no token for a free lock, and
// that does not lose holds, such as ZooKeeper and etcd.
func (r *rerelease) findSuccessor(ctx context.Context) error {
	e, own := r.hold.engine, r.hold.record
	r.mu.Lock()
	reply := r.reply
	r.mu.Unlock()
	applies := e.profile.Has(driver.TokensRestart) && !e.profile.Has(driver.LosesOnFailover)
	if !applies || reply.Freed || reply.Token != 0 {
		return nil
	}
	holders, err := e.store.Inspect(ctx, own.Name)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.noSuccessor = err == nil && !slices.ContainsFunc(holders, func(h driver.Holding) bool { return h.Foreign || h.Token > own.Token })
	return err
}

func (r *rerelease) progress() (replied, explained bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return !r.repliedAt.IsZero(), r.reply.Freed || r.mayHaveRun
}

// result returns the result of a repeated Unlock, after a request has got a reply.
func (r *rerelease) result() error {
	r.mu.Lock()
	reply, repliedAt, mayHaveRun, noSuccessor := r.reply, r.repliedAt, r.mayHaveRun, r.noSuccessor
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
	case noSuccessor && mayHaveRun && !h.release.reported && h.cause != driver.ErrRevoked:
		return nil
	}
	return driver.ErrUnknown
}
