// Package exit defines the exit codes of the holdfast command and maps errors to
// them.
package exit

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-go/holdfast"
)

// Exit codes of holdfast itself. "holdfast run" otherwise exits with the code of
// the command that it ran.
const (
	WriteFailed   = 1   // writing to standard output failed
	Usage         = 64  // invalid flag, value or lock name
	NotHeld       = 66  // show, unlock: the lock is not held; latch down, latch wait: never set
	Unavailable   = 69  // the store is unreachable
	Unknown       = 70  // latch set, latch down, release: the outcome is unknown
	Deadlock      = 71  // --break-deadlock ended the wait
	Exhausted     = 73  // the attempts of the tick or period are used up without a success
	Timeout       = 74  // --wait expired while the lock was held, or a stand-by ended
	Held          = 75  // held with --no-wait; unlock: holder changed or user declined; latch set: closed
	Lost          = 76  // the lock was lost, was revoked or reached --max-hold; background work was stopped
	Refused       = 77  // the store refused the request
	NotExecutable = 126 // the command cannot be executed
	NotFound      = 127 // the command was not found
	SignalBase    = 128 // SignalBase+n: terminated by signal n
)

var severityCodes = map[holdfast.Severity]int{
	holdfast.Fine: 0, holdfast.Warning: 1, holdfast.Critical: 2, holdfast.Unchecked: 3,
}

// ForSeverity returns doctor's exit code for its most severe finding. The codes
// are those of monitoring plugins: OK, WARNING, CRITICAL and UNKNOWN.
func ForSeverity(s holdfast.Severity) int { return severityCodes[s] }

// Error is an error with an exit code.
type Error struct {
	Code int
	Err  error // nil to exit without a message
}

func (e *Error) Unwrap() error { return e.Err }

func (e *Error) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit code %d", e.Code)
	}
	return e.Err.Error()
}

// Errorf formats an error with the given exit code.
func Errorf(code int, format string, args ...any) error {
	return &Error{Code: code, Err: fmt.Errorf(format, args...)}
}

// Usagef formats an error with the exit code Usage.
func Usagef(format string, args ...any) error { return Errorf(Usage, format, args...) }

// Silent returns an error that sets the exit code, which may be 0, and prints
// nothing.
func Silent(code int) error { return &Error{Code: code} }

// Code returns the exit code for err.
func Code(err error) int {
	var coded *Error
	switch {
	case err == nil:
		return 0
	case errors.As(err, &coded):
		return coded.Code
	case errors.Is(err, holdfast.ErrInvalid):
		return Usage
	case errors.Is(err, holdfast.ErrHeld) && errors.Is(err, context.DeadlineExceeded):
		return Timeout
	case errors.Is(err, holdfast.ErrHeld):
		return Held
	case errors.Is(err, holdfast.ErrLost), errors.Is(err, holdfast.ErrMaxHold), errors.Is(err, holdfast.ErrRevoked):
		return Lost
	case errors.Is(err, holdfast.ErrRefused), errors.Is(err, holdfast.ErrKind), errors.Is(err, holdfast.ErrCorrupt):
		return Refused
	}
	return Unavailable
}

// Wrap attaches Code(err) to err. It returns nil for nil, and a silent error
// stays silent.
func Wrap(err error) error {
	if err == nil {
		return nil
	}
	if coded, ok := errors.AsType[*Error](err); ok && coded.Err == nil {
		return coded
	}
	return &Error{Code: Code(err), Err: err}
}
