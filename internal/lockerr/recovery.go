package lockerr

import (
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// A Recovery is a time in which a store grants nothing, because it may have lost holds. A call
// waits for its first recovery beyond its own limits.
type Recovery struct {
	ID    string // not empty; it stays the same if the store moves End
	End   time.Time
	Cause string // a clause, such as "the database has just failed over"
}

// Refusal returns the store's error during r. The advice follows the cause.
func (r Recovery) Refusal(advice string) error {
	err := fmt.Errorf("%w %w: %s; %s", driver.ErrUnavailable, driver.ErrTemporary, r.Cause, advice)
	return &recoveryError{WithRetryAfter(err, time.Until(r.End)), r}
}

// RecoveryOf returns the recovery whose refusal err is, or nil.
func RecoveryOf(err error) *Recovery {
	if e, ok := errors.AsType[*recoveryError](err); ok {
		return &e.recovery
	}
	return nil
}

type recoveryError struct {
	error
	recovery Recovery
}

func (e *recoveryError) Unwrap() error { return e.error }
