package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/timerq"
)

// maxSingleAttempts limits a Batch's attempts in flight on a store without Profile.Batches. Each
// takes a connection or a share of a rate limit there, which renewals need too.
const maxSingleAttempts = 8

var errNotGivenBack = fmt.Errorf("%w: the release of the later names was not confirmed", driver.ErrUnavailable)

// A Batch makes one attempt at several locks together, for a caller that needs them in order.
// Its grants have no handle until they are taken, so the observer sees one that is given back
// neither as acquired nor as lost. Only one goroutine may use it.
type Batch struct {
	Engine *Engine
	Keys   []Key       // those that the caller has not reached
	Limits *WaitLimits // nil for TryLock

	results     []result // one for each key; nil before the attempts
	unconfirmed counter  // the releases of grants that were not taken
}

// Take returns the next lock, or the error that ends the call. The call for the first of Keys makes the
// attempts. If it returns neither, the batch holds nothing, and the caller must acquire the lock itself.
func (b *Batch) Take(ctx context.Context, key Key, cfg HoldConfig) (*Handle, error) {
	if b.results == nil && len(b.Keys) > 1 && b.Keys[0] == key {
		b.attemptAll(ctx, cfg)
	}
	if len(b.results) == 0 {
		return nil, nil
	}
	var r result
	if b.Keys[0] == key { // Otherwise a lease that the caller meant to share has just ended.
		r, b.Keys, b.results = b.results[0], b.Keys[1:], b.results[1:]
	}
	if r.hold != nil {
		if h, err := r.hold.firstHandle(); err == nil {
			return h, nil
		}
	}
	_, held := errors.AsType[*HeldError](r.err)
	mayRetry := b.hasTime() && errors.Is(r.err, context.DeadlineExceeded) // see oneAttempt
	if r.err != nil && !held && !mayRetry {
		return nil, r.err
	}
	// A call that fails here waits too, because its caller may try again and must not meet its own locks.
	err := b.giveBack(ctx, cfg.TTL)
	timeIsUp := !b.hasTime() || ctx.Err() == context.DeadlineExceeded
	if r.err != nil && timeIsUp {
		return nil, r.err
	}
	return nil, err
}

func (b *Batch) hasTime() bool { return b.Limits != nil && !b.Limits.Expired() }

// attemptAll starts no further attempt after one has failed, because its grant would be given back.
func (b *Batch) attemptAll(ctx context.Context, cfg HoldConfig) {
	slots := make(chan struct{}, maxSingleAttempts)
	if b.Engine.profile.Batches {
		slots = make(chan struct{}, len(b.Keys))
	}
	b.results = make([]result, len(b.Keys))
	deadlines := make([]time.Time, len(b.Keys)) // A recovery of the store moves them.
	var attempts sync.WaitGroup
	var failed atomic.Bool
	for i, key := range b.Keys {
		if slots <- struct{}{}; failed.Load() {
			break
		}
		attempts.Go(func() {
			b.results[i], deadlines[i] = b.attempt(ctx, key, cfg)
			failed.CompareAndSwap(false, b.results[i].err != nil)
			<-slots
		})
	}
	attempts.Wait()
	if b.Limits != nil {
		b.Limits.Deadline = slices.MaxFunc(deadlines, time.Time.Compare)
	}
}

// attempt joins the local queue if the caller will wait, so that it passes no other goroutine.
func (b *Batch) attempt(ctx context.Context, key Key, cfg HoldConfig) (r result, deadline time.Time) {
	if b.Limits == nil {
		r.hold, r.err = b.Engine.tryHold(ctx, key, cfg)
		return r, deadline
	}
	limits := *b.Limits
	limits.oneAttempt = true
	r.hold, r.err = b.Engine.acquire(ctx, key, cfg, &limits)
	return r, limits.Deadline
}

// giveBack returns nil once the remaining grants are released or have expired. A caller that waited
// any earlier could hold a lock that the holder of the awaited one needs.
func (b *Batch) giveBack(ctx context.Context, ttl time.Duration) error {
	b.Discard()
	patience := b.patience()
	wait, cancel := context.WithTimeout(ctx, min(patience, ttl))
	defer cancel()
	defer context.AfterFunc(b.Engine.tasks.open, cancel)()
	switch err := b.unconfirmed.wait(wait); {
	case ctx.Err() != nil:
		return lockerr.FromContext(ctx)
	case b.Engine.Closing():
		return driver.ErrClosed
	case err == nil, patience > ttl:
		return nil
	}
	return errNotGivenBack
}

// patience returns for how long the caller waits for a store that confirms no release.
func (b *Batch) patience() time.Duration {
	if b.Limits == nil {
		return unlockLimit.Duration
	}
	patience := timerq.Never
	if !b.Limits.Deadline.IsZero() {
		patience = max(time.Until(b.Limits.Deadline), unlockLimit.Duration)
	}
	if b.Limits.Patience >= 0 {
		patience = min(patience, max(b.Limits.Patience, minPatienceCheck))
	}
	return patience
}

// Discard releases the grants that were not taken, in the background, and ends the batch.
func (b *Batch) Discard() {
	for _, r := range b.results {
		if r.hold != nil {
			b.unconfirmed.add(1)
			r.hold.discardThen(func() { b.unconfirmed.add(-1) })
		}
	}
	b.Keys, b.results = nil, nil
}
