package engine

import (
	"context"
	"time"
)

// longWait is the time after which a call of Lock is passed to the WaitWatcher.
const longWait = 3 * time.Second

// LongWait describes a call of Lock that has waited for some seconds.
type LongWait struct {
	Values            context.Context // the caller's context without its cancellation
	Key               Key
	Permits, Capacity int // see HoldConfig
	Since             time.Time
	Holding           []*Handle // see WaitLimits
}

// A WaitWatcher is told of long waits.
type WaitWatcher interface {
	// Watch must not block. The call fails with an error that it receives from abort, which
	// may be nil. It calls end when it no longer waits.
	Watch(w LongWait) (abort <-chan error, end func())
}

// SetWaitWatcher must be called before the first Lock.
func (e *Engine) SetWaitWatcher(w WaitWatcher) { e.waitWatcher = w }

func (e *Engine) watchLongWait(w *waiter, limits WaitLimits) (abort <-chan error, end func()) {
	return e.waitWatcher.Watch(LongWait{
		Values: w.values, Key: w.queue.key.Key, Permits: w.cfg.Permits, Capacity: w.cfg.Capacity,
		Since: w.since, Holding: limits.Holding,
	})
}

// abortError returns the error for a waiter that the WaitWatcher ends with cause.
func (s *queueSet) abortError(w *waiter, cause error) error {
	if held, ok := s.cancelError(w, cause).(*HeldError); ok {
		return held
	}
	return &HeldError{Cause: cause, Waited: time.Since(w.since)}
}
