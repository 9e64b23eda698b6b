package transport

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// A Failover tells of a change of master before it happens. It is a *sentinel.Master.
type Failover interface {
	Await(context.Context) (moves uint64, err error)
	SteadySince(time.Time) bool
}

// errSuperseded takes the place of the reply of a master that has been replaced. The new one
// may or may not have the request's effect.
var errSuperseded = fmt.Errorf("%w %w: the master was replaced during the request", driver.ErrUnknown, driver.ErrTemporary)

// LeaveMaster closes all connections, because they lead to a master that has been replaced.
// It is not for a user's client.
func (t *Transport) LeaveMaster() {
	t.Invalidate()
	t.single.leaveReplica()
	t.conns.closeAll()
}

// SteadySince reports whether no failover has been announced since the given time. Otherwise a
// message may be about a write that is lost.
func (t *Transport) SteadySince(since time.Time) bool {
	return t.config.Failover == nil || t.config.Failover.SteadySince(since)
}

// sendUnlessPaused calls send unless a failover is under way. If one begins before the reply, it
// waits for the outcome, and returns errSuperseded if there is a new master.
func (t *Transport) sendUnlessPaused[T any](ctx context.Context, send func() (T, error)) (value T, err error) {
	f := t.config.Failover
	if f == nil {
		return send()
	}
	before, err := f.Await(ctx)
	if err != nil {
		return value, pauseError(driver.ErrUnavailable, err)
	}
	value, sendErr := send()
	switch after, err := f.Await(ctx); {
	case err != nil:
		return value, pauseError(driver.ErrUnknown, err)
	case after != before:
		return value, errSuperseded
	}
	return value, sendErr
}

// repeatOnNewMaster is like sendUnlessPaused, but repeats the request on the new master.
func (t *Transport) repeatOnNewMaster[T any](ctx context.Context, send func() (T, error)) (T, error) {
	for {
		if value, err := t.sendUnlessPaused(ctx, send); err != errSuperseded {
			return value, err
		}
	}
}

// repeatWriteOnNewMaster is like repeatOnNewMaster, for a request whose error must say whether it may have run.
func (t *Transport) repeatWriteOnNewMaster[T any](ctx context.Context, send func() (T, error)) (T, error) {
	value, err := t.sendUnlessPaused(ctx, send)
	if err != errSuperseded {
		return value, err
	}
	value, err = t.repeatOnNewMaster(ctx, send)
	if !errors.Is(err, driver.ErrUnavailable) && !errors.Is(err, driver.ErrRefused) {
		return value, err
	}
	// The first copy may have run, which these errors would deny.
	if errors.Is(err, driver.ErrTemporary) {
		return value, fmt.Errorf("%w, and then: %v", errSuperseded, err)
	}
	return value, fmt.Errorf("%w: %v", driver.ErrUnknown, err)
}

// pauseError returns an error of the given kind for a wait that has ended with err.
func pauseError(kind, err error) error {
	if err == driver.ErrClosed {
		return err
	}
	return fmt.Errorf("%w %w: %w while waiting for the sentinels to settle on a master", kind, driver.ErrTemporary, rediserr.Readable(err))
}
