package storeutil

import (
	"fmt"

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

// Vanished returns the reply to a waiter whose holder's data is lost, for a store that does not
// know the holder's TTL.
func Vanished() error { return &driver.Busy{Vanished: true, Left: -1} }
