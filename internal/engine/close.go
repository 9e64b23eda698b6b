package engine

import (
	"context"
	"fmt"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// Close fails all waiters, ends all holds, waits for their release and closes the
// store. Later calls wait for the first and return its error, which then also matches
// ErrClosed.
func (e *Engine) Close(ctx context.Context) error {
	if !e.tasks.beginClose() {
		select {
		case <-e.closed:
			return e.closeErr
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	holds := e.holds.list()
	e.queues.close()
	for _, h := range holds {
		h.end(driver.ErrClosed)
	}
	err := lockerr.Join(e.drain(ctx), e.shutDown(ctx))
	if err != nil {
		e.closeErr = lockerr.Matching(err, driver.ErrClosed)
	}
	close(e.closed)
	return err
}

// Closing reports whether Close has been called.
func (e *Engine) Closing() bool { return e.tasks.isClosing() }

// drain waits for acquisitions, holds and background releases, in that order, because
// each can create the next.
func (e *Engine) drain(ctx context.Context) error {
	err := e.tasks.acquisitions.wait(ctx)
	if err == nil {
		err = e.holds.size.wait(ctx)
	}
	if n := e.holds.size.value(); err != nil && n > 0 {
		if n == 1 {
			return fmt.Errorf("%w: 1 lock was not unlocked and will expire", err)
		}
		return fmt.Errorf("%w: %d locks were not unlocked and will expire", err, n)
	}
	if err == nil {
		err = e.reaper.drain(ctx)
	}
	return err
}

// shutDown stops the goroutines and closes the store. If ctx is already done, the
// store gets one request timeout to free its resources.
func (e *Engine) shutDown(ctx context.Context) error {
	if ctx.Err() != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), e.timeout)
		defer cancel()
	}
	e.tasks.stop()
	err := e.store.Close(ctx)
	e.tasks.all.Wait()
	return err
}
