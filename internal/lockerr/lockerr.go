// Package lockerr has the errors that the engine and the root package share.
package lockerr

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
)

// The root package exports and documents these errors.
var (
	ErrHeld           = errors.New("held by another owner")
	ErrTooManyWaiters = errors.New("too many waiters")
	ErrLost           = errors.New("lock lost")
	ErrMaxHold        = errors.New("maximum hold time reached")
	ErrNoProgress     = errors.New("no progress within the timeout")
	ErrNotHeld        = errors.New("not held")
	ErrInvalid        = errors.New("invalid")
)

// ErrOutpaced marks a failure after other clients' writes have come first.
var ErrOutpaced = errors.New("other clients wrote first")

// ErrContended is an ErrOutpaced whose call has seen those writes, so the store works.
var ErrContended = fmt.Errorf("%w", ErrOutpaced)

// ErrConnectionLimit marks a refusal by a server, or an account, that has no connection left.
var ErrConnectionLimit = errors.New("no connection is left")

// ErrNoConnection is the ErrConnectionLimit of a SQL server. Those have so few connections that
// callers wait for one.
var ErrNoConnection = fmt.Errorf("%w", ErrConnectionLimit)

// ErrMayCount marks the failure of a periodic run whose record may be stored. Another attempt
// would find that record, and report that no run is due.
var ErrMayCount = errors.New("the run did not start, but may count for this tick or period, so reset it if it must not be skipped")

// Invalid returns an error that matches ErrInvalid.
func Invalid(format string, args ...any) error {
	return fmt.Errorf("%w: "+format, append([]any{ErrInvalid}, args...)...)
}

// FromContext returns the error of a context that is done, joined with its cause. The
// cause matters if the context belongs to a lease that was lost.
func FromContext(ctx context.Context) error {
	err, cause := ctx.Err(), context.Cause(ctx)
	if cause == nil || errors.Is(err, cause) {
		return err
	}
	return Join(err, cause)
}

// FromStore converts a store's error for callers. An unknown outcome becomes
// ErrUnavailable, because the caller gains nothing from a request without a reply.
// The result never matches a context error, which is reserved for the caller's context.
func FromStore(err error) error {
	for _, kind := range []error{
		driver.ErrUnavailable, driver.ErrKind, driver.ErrCorrupt,
		driver.ErrRefused, driver.ErrNotReplicated, driver.ErrClosed,
	} {
		if errors.Is(err, kind) {
			return &StoreError{err}
		}
	}
	converted := fmt.Errorf("%w: %v", driver.ErrUnavailable, err)
	for _, mark := range []error{ErrOutpaced, ErrContended} {
		if errors.Is(err, mark) {
			converted = Matching(converted, mark)
		}
	}
	if AsksForRetry(err) {
		return WithRetryAfter(Matching(converted, driver.ErrTemporary), RetryAfter(err))
	}
	return converted
}

// StoreError matches everything that Err matches, except context errors.
type StoreError struct{ Err error }

func (e *StoreError) Error() string      { return e.Err.Error() }
func (e *StoreError) As(target any) bool { return errors.As(e.Err, target) }

func (e *StoreError) Is(target error) bool {
	return target != context.Canceled && target != context.DeadlineExceeded && errors.Is(e.Err, target)
}

// WithContextError returns an error that matches both a store's error and ctxErr, which
// may be nil. Its message omits a plain timeout, because the store's error explains it.
func WithContextError(storeErr, ctxErr error) error {
	if ctxErr == context.DeadlineExceeded {
		return Matching(storeErr, ctxErr)
	}
	return Join(ctxErr, storeErr)
}

// IsAny reports whether err matches one of the targets.
func IsAny(err error, targets ...error) bool {
	return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
}

// Matching returns an error with the message of err that matches both err and target.
func Matching(err, target error) error { return &matchingError{err, target} }

type matchingError struct{ err, target error }

func (e *matchingError) Error() string   { return e.err.Error() }
func (e *matchingError) Unwrap() []error { return []error{e.target, e.err} }

// Join is like errors.Join, but its message is one line and it returns a single error
// unwrapped.
func Join(errs ...error) error {
	var j joinError
	for _, err := range errs {
		if err != nil {
			j.errs = append(j.errs, err)
		}
	}
	switch len(j.errs) {
	case 0:
		return nil
	case 1:
		return j.errs[0]
	}
	return &j
}

type joinError struct{ errs []error }

func (j *joinError) Unwrap() []error { return j.errs }

func (j *joinError) Error() string {
	parts := make([]string, len(j.errs))
	for i, err := range j.errs {
		parts[i] = err.Error()
	}
	return strings.Join(parts, "; ")
}
