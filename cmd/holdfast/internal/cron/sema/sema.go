// Package sema has the two kinds of channel that the parts of the cron daemon share. A Semaphore
// limits how many goroutines do something at once, and a Signal wakes one that waits.
package sema

import "context"

// A Semaphore has as many places as its capacity. One that is nil has no limit.
type Semaphore chan struct{}

// Acquire waits for a place. It reports false if ctx is done first.
func (s Semaphore) Acquire(ctx context.Context) bool {
	if s == nil || ctx.Err() != nil {
		return ctx.Err() == nil
	}
	select {
	case s <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// TryAcquire takes a place if one is free.
func (s Semaphore) TryAcquire() bool {
	select {
	case s <- struct{}{}:
		return true
	default:
		return s == nil
	}
}

// Release frees a place.
func (s Semaphore) Release() {
	if s != nil {
		<-s
	}
}

// A Signal must have room for one value, so that it can be given without blocking.
type Signal chan struct{}

// Give wakes the next receiver. Several calls before that count as one.
func (s Signal) Give() {
	select {
	case s <- struct{}{}:
	default:
	}
}
