package lockerr

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
)

// MaxRetries ends the retries after about three seconds, unless the server has asked for longer delays.
const MaxRetries = 7

// IsPermanent reports whether a retry cannot help.
func IsPermanent(err error) bool {
	return IsAny(err, driver.ErrKind, driver.ErrCorrupt, driver.ErrClosed, ErrInvalid) || IsPermanentRefusal(err)
}

// IsPermanentRefusal reports whether the store has refused a request, and would do so again.
func IsPermanentRefusal(err error) bool {
	return errors.Is(err, driver.ErrRefused) && !errors.Is(err, driver.ErrTemporary)
}

// AsksForRetry reports whether err is a live server's refusal that will probably pass soon.
func AsksForRetry(err error) bool {
	return errors.Is(err, driver.ErrTemporary) && !errors.Is(err, driver.ErrFull) && !errors.Is(err, driver.ErrQuarantine)
}

// Retry calls request, which must be safe to repeat, and again while the server asks for that and
// ctx has time left.
func Retry(ctx context.Context, request func(context.Context) error) error {
	end, _ := ctx.Deadline()
	return RetryUntil(ctx, end, request(ctx), request)
}

// RetryUntil is like Retry after a first attempt has returned err. It starts no attempt shortly
// before end, unless that is zero, because a timeout would hide the refusal.
func RetryUntil(ctx context.Context, end time.Time, err error, request func(context.Context) error) error {
	for failures := 1; AsksForRetry(err); failures++ {
		delay, ok := NextRetry(err, failures, end)
		if !ok {
			break
		}
		if !backoff.Sleep(ctx, delay) {
			break
		}
		err = request(ctx)
	}
	return err
}

// NextRetry returns the delay of RetryUntil after a number of failures, or false if it gives up.
func NextRetry(err error, failures int, end time.Time) (time.Duration, bool) {
	delay := RetryDelay(err, failures)
	if !end.IsZero() {
		left := time.Until(end)
		if delay = max(min(delay, left/2), RetryAfter(err)); left-delay < minAttemptTime {
			return 0, false
		}
	}
	return delay, failures <= MaxRetries
}

const minAttemptTime = 200 * time.Millisecond

// RetryDelay returns the delay after a number of failures, of which err is the latest.
func RetryDelay(err error, failures int) time.Duration {
	return max(backoff.Delay(failures), RetryAfter(err))
}

// WithRetryAfter adds the delay that the server has asked for to err.
func WithRetryAfter(err error, d time.Duration) error { return &delayError{err, d} }

// RetryAfter returns the delay from WithRetryAfter, or 0.
func RetryAfter(err error) time.Duration {
	if e, ok := errors.AsType[*delayError](err); ok {
		return e.delay
	}
	return 0
}

type delayError struct {
	error
	delay time.Duration
}

func (e *delayError) Unwrap() error { return e.error }

// Retry is like Do, with the retries of the function Retry.
func (l Limit) Retry(ctx context.Context, request func(context.Context) error) error {
	return l.Do(ctx, func(ctx context.Context) error { return Retry(ctx, request) })
}

// RetryAny is like Retry for work that limits its own requests. Only the retries end at l.
func (l Limit) RetryAny(ctx context.Context, work func(context.Context) error) error {
	end := time.Now().Add(l.Duration)
	if deadline, ok := ctx.Deadline(); ok && deadline.Before(end) {
		end = deadline
	}
	return RetryUntil(ctx, end, work(ctx), work)
}
