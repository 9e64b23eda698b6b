package kvstore

import (
	"errors"
	"fmt"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

var errNoClock = fmt.Errorf("%w: the reply lacks the server's time, which expiry and tokens need", driver.ErrRefused)

// noEffect reports whether err proves that a request changed nothing and never will.
func noEffect(err error) bool {
	return !errors.Is(err, driver.ErrUnknown) && (errors.Is(err, driver.ErrUnavailable) || errors.Is(err, driver.ErrRefused) ||
		errors.Is(err, driver.ErrKind) || errors.Is(err, driver.ErrCorrupt) || errors.Is(err, lockerr.ErrInvalid))
}

// unsent returns the error of an operation that has written nothing.
func unsent(err error) error {
	if err == nil || noEffect(err) {
		return err
	}
	return &classError{driver.ErrUnavailable, err}
}

// unknown returns the error of an operation that may have written.
func unknown(err error) error {
	if errors.Is(err, driver.ErrUnknown) {
		return err
	}
	return &classError{driver.ErrUnknown, err}
}

// A classError replaces the class of one request's error by that of the whole operation.
type classError struct{ class, cause error }

func (e *classError) Error() string {
	text := strings.TrimPrefix(e.cause.Error(), driver.ErrUnknown.Error()+": ")
	return e.class.Error() + ": " + strings.TrimPrefix(text, driver.ErrUnavailable.Error()+": ")
}

func (e *classError) Is(target error) bool {
	if target == driver.ErrUnknown || noEffect(target) {
		return target == e.class
	}
	return errors.Is(e.cause, target)
}

func (e *classError) As(target any) bool { return errors.As(e.cause, target) }
