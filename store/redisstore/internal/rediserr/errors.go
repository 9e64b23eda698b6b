// Package rediserr converts go-redis errors to the errors of package driver and adds
// remedies. The errors are listed in README.md.
package rediserr

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/hosts"
)

// A HelloError reports that a new connection failed during HELLO, before any request
// was sent. It has no Unwrap method because go-redis would strip the wrapper.
type HelloError struct {
	Err      error
	TLS      bool          // the connection used TLS
	NeedsTLS hosts.Verdict // whether the port serves TLS although the connection did not use it
}

func (e *HelloError) Error() string { return e.Err.Error() }

// A TLSError reports a failed TLS handshake, so no request was sent. The default dialer
// of go-redis does not distinguish this case.
type TLSError struct{ Err error }

func (e *TLSError) Error() string { return "TLS handshake: " + Readable(e.Err).Error() }
func (e *TLSError) Unwrap() error { return e.Err }

// Queued wraps the error of a context that ended while its request was still queued.
// The result matches driver.ErrUnavailable.
func Queued(err error) error {
	return lockerr.Matching(fmt.Errorf("%w while all connections were busy; check the server's load", Readable(err)), driver.ErrUnavailable)
}

// NotSent converts the error of a preparatory step, such as a handshake. Even if the
// outcome of that step is unknown, the actual request was never sent.
func NotSent(err error) error {
	if err == nil || errors.Is(err, driver.ErrRefused) || errors.Is(err, driver.ErrClosed) || errors.Is(err, driver.ErrUnavailable) {
		return err
	}
	return lockerr.WithSetting(fmt.Errorf("%w: %v", driver.ErrUnavailable, err), lockerr.SettingOf(err))
}

// IsReply reports whether err is an error reply, after which the connection is usable.
func IsReply(err error) bool { return has[redis.Error](err) }

// has reports whether err is or wraps an E.
func has[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}

// IsRedirect reports whether a cluster node redirected a request, or asked for a retry
// because its keys are migrating. In both cases the request did not run.
func IsRedirect(err error) bool {
	return redis.HasErrorPrefix(err, "MOVED ") || redis.HasErrorPrefix(err, "ASK ") || redis.HasErrorPrefix(err, "TRYAGAIN ")
}

// IsCrossSlot reports whether a request was rejected because its keys are in several
// slots. It also accepts the results of Classify.
func IsCrossSlot(err error) bool {
	return mentions(err, "CROSSSLOT ") || mentions(err, "eval/evalsha command keys must")
}

// IsUnknownCommand reports whether a server or proxy does not offer a command. It also
// accepts the results of Classify.
func IsUnknownCommand(err error) bool {
	return mentions(err, "unknown command") || mentions(err, "unsupported command")
}

func mentions(err error, text string) bool {
	return err != nil && strings.Contains(stripArgs(err.Error()), text)
}

// IsTimeout reports whether err is a network or context timeout.
func IsTimeout(err error) bool {
	var ne net.Error
	return errors.As(err, &ne) && ne.Timeout()
}

// Readable replaces context.DeadlineExceeded with an error that wraps it and reads
// "timed out". It returns other errors unchanged.
func Readable(err error) error {
	if err == context.DeadlineExceeded {
		return lockerr.Matching(errors.New("timed out"), err)
	}
	return err
}
