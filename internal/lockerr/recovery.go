package lockerr

import (
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// Recovering returns the refusal of a store that grants nothing until the given time, because it
// may have lost holds. A call waits for its first such pause beyond its own limits.
func Recovering(cause string, until time.Time) error {
	err := fmt.Errorf("%w %w: %s", driver.ErrUnavailable, driver.ErrTemporary, cause)
	return &recoveryError{WithRetryAfter(err, time.Until(until)), until}
}

// RecoveryEnd returns the time from Recovering, or zero for any other error.
func RecoveryEnd(err error) time.Time {
	if e, ok := errors.AsType[*recoveryError](err); ok {
		return e.until
	}
	return time.Time{}
}

type recoveryError struct {
	error
	until time.Time
}

func (e *recoveryError) Unwrap() error { return e.error }
