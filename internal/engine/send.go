package engine

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// Send makes a request that is safe to repeat, and repeats it for up to patience while the
// store fails in a way that may pass. A negative patience means forever. Send returns as soon
// as ctx is done.
//
// Unconfirmed reports that an attempt failed although it may have run, or may still run.
func Send[T any](ctx context.Context, e *Engine, patience time.Duration, request func(context.Context) (T, error)) (reply T, unconfirmed bool, err error) {
	return send(ctx, e, patience, e.RequestLimit().Do, request)
}

// A limiter runs a function under a time limit.
type limiter func(context.Context, func(context.Context) error) error

func send[T any](ctx context.Context, e *Engine, patience time.Duration, limit limiter, request func(context.Context) (T, error)) (reply T, unconfirmed bool, err error) {
	start := time.Now()
	for failures := 1; ctx.Err() == nil; failures++ {
		if reply, err = sendOnce(ctx, e, limit, request); err == nil || isHoldReply(err) {
			e.MarkContacted()
			e.reachable.CompareAndSwap(nil, new(time.Now()))
			return reply, unconfirmed, err
		}
		unconfirmed = unconfirmed || mayHaveRun(err)
		if err == ctx.Err() {
			return reply, unconfirmed, lockerr.FromContext(ctx)
		}
		e.reachable.Store(nil)
		err = lockerr.FromStore(err)
		delay := lockerr.RetryDelay(err, failures)
		asked := lockerr.AsksForRetry(err) && failures <= lockerr.MaxRetries && time.Since(start)+delay < e.timeout
		if final := e.GiveUp(err, start, patience); final != nil && ctx.Err() == nil && !asked {
			return reply, unconfirmed, final
		}
		if !asked && patience > 0 && lockerr.RetryAfter(err) > patience-time.Since(start) {
			return reply, unconfirmed, err
		}
		backoff.Sleep(ctx, delay)
	}
	if err == nil {
		return reply, false, lockerr.FromContext(ctx)
	}
	return reply, unconfirmed, lockerr.WithContextError(err, ctx.Err())
}

// ReachableFor returns for how long all requests of Send and Read have succeeded.
func (e *Engine) ReachableFor() time.Duration {
	if since := e.reachable.Load(); since != nil {
		return time.Since(*since)
	}
	return 0
}

// Read is Send for a request that changes nothing, and so has no outcome to be unsure of.
func Read[T any](ctx context.Context, e *Engine, patience time.Duration, request func(context.Context) (T, error)) (T, error) {
	reply, _, err := Send(ctx, e, patience, func(ctx context.Context) (T, error) {
		start := time.Now()
		reply, err := request(ctx)
		return reply, lockerr.ForRead(lockerr.Explain(ctx, start, err))
	})
	return reply, err
}

// List is Read, without patience, for a listing that may take many requests.
func List[T any](ctx context.Context, e *Engine, list func(context.Context) (T, error)) (T, error) {
	reply, _, err := send(ctx, e, 0, func(ctx context.Context, read func(context.Context) error) error {
		return lockerr.ForRead(e.RequestLimit().DoMany(ctx, read))
	}, list)
	return reply, err
}

// GiveUp returns nil if a request that has been failing since start is to be repeated, and
// otherwise the error for the caller. That names Patience; see lockerr.Attribute.
func (e *Engine) GiveUp(err error, start time.Time, patience time.Duration) error {
	switch {
	case lockerr.IsPermanent(err), !e.contacted.Load(), e.Closing(), patience == 0:
		return err
	case patience > 0 && time.Since(start) >= patience:
		return lockerr.Limit{Duration: patience, Setting: lockerr.PatienceSetting}.GaveUp(err)
	}
	return nil
}

// sendOnce makes the request in another goroutine, because a store may be slow to notice that
// ctx is done. It then returns ctx.Err().
func sendOnce[T any](ctx context.Context, e *Engine, limit limiter, request func(context.Context) (T, error)) (T, error) {
	var reply, zero T
	done := make(chan error, 1)
	started := e.tasks.start(func(context.Context) {
		done <- limit(ctx, func(ctx context.Context) (err error) {
			reply, err = request(ctx)
			return err
		})
	})
	if !started {
		return zero, driver.ErrClosed
	}
	select {
	case err := <-done:
		return reply, err
	case <-ctx.Done():
		return zero, ctx.Err()
	}
}

// isHoldReply reports whether err is the store's answer that a hold has ended.
func isHoldReply(err error) bool {
	return errors.Is(err, driver.ErrGone) || errors.Is(err, driver.ErrRevoked)
}

// mayHaveRun reports whether a request that failed with err may have had an effect.
func mayHaveRun(err error) bool {
	if errors.Is(err, driver.ErrUnknown) || errors.Is(err, driver.ErrNotReplicated) {
		return true
	}
	return !lockerr.IsAny(err, driver.ErrUnavailable, driver.ErrKind, driver.ErrCorrupt, driver.ErrRefused)
}
