package storeutil

import (
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// These errors are for tables that give each reply of a server a class, and add the cause
// later. To test an error, use driver.ErrTemporary and driver.ErrFull.
var (
	ErrRefusedForNow = fmt.Errorf("%w %w", driver.ErrRefused, driver.ErrTemporary)
	ErrRefusedAsFull = fmt.Errorf("%w %w", driver.ErrRefused, driver.ErrFull)
)

// Temporary returns a refusal whose cause may clear by itself, so that the engine retries
// the request. The format is that of fmt.Errorf.
func Temporary(format string, args ...any) error {
	return fmt.Errorf("%w: %w", ErrRefusedForNow, fmt.Errorf(format, args...))
}

// Full is like Temporary, for a store that is out of memory or disk space.
func Full(format string, args ...any) error {
	return fmt.Errorf("%w: %w", ErrRefusedAsFull, fmt.Errorf(format, args...))
}

// Erased returns the reply to a waiter whose holder's data is lost, for a store that
// estimates the holder's TTL. Left is the longest remaining time that it has seen since r.After, or 0.
func Erased(r driver.Request) error {
	return &driver.Busy{Erased: true, Resting: r.After.Resting, Left: StayOutTime(r, 0), Token: r.After.Token}
}

// StayOutTime returns the Left of [Erased].
//
// A holder renews after a third of its TTL. It may have had only a reservation, or have been
// replaced since, but the callers of one name usually have the same TTL.
func StayOutTime(r driver.Request, left time.Duration) time.Duration {
	left = max(left, r.After.Left)
	return max(left, left+left/2, r.TTL)
}
