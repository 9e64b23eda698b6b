package lockerr

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// A Limit is a time limit and the setting that it comes from.
type Limit struct {
	Duration time.Duration // 0 if unknown
	Setting  string        // a noun phrase, such as "a third of the TTL"
}

// Settings that several packages name.
const (
	RequestSetting      = "the request timeout (Options.Timeout, or timeout in the URL)"
	LocalRequestSetting = "the request timeout (Options.Timeout)"
	DeadlineSetting     = "the time until the lease's deadline"
	WaitSetting         = "the limit of Wait"
	PatienceSetting     = "the limit of Patience"
)

// No request can be answered within less than these times, so a shorter timeout would only
// make every call fail. A number without a unit is the usual cause.
const (
	MinLocalTimeout = time.Microsecond
	MinTimeout      = 20 * time.Microsecond // for a server
)

// CheckTimeout returns ErrInvalid if d is above zero but below least.
func CheckTimeout(setting string, d, least time.Duration) error {
	if d > 0 && d < least {
		return Invalid("%s %v is too short for any lock; use a duration such as 3s", setting, d)
	}
	return nil
}

// Request returns the limit of one request to a server.
func Request(timeout time.Duration) Limit { return Limit{timeout, RequestSetting} }

type limitKey struct{}

type namedDeadline struct {
	at    time.Time
	limit Limit
}

// Context is like context.WithTimeout, but lets LimitOf name the deadline. It does not limit
// a patient renewal.
func (l Limit) Context(parent context.Context) (context.Context, context.CancelFunc) {
	if IsPatient(parent) {
		return context.WithCancel(parent)
	}
	at := time.Now().Add(l.Duration)
	if earlier, ok := parent.Deadline(); !ok || at.Before(earlier) {
		parent = context.WithValue(parent, limitKey{}, namedDeadline{at, l})
	}
	return context.WithDeadline(parent, at)
}

// LimitOf returns the limit behind the deadline of ctx.
func LimitOf(ctx context.Context) Limit {
	at, _ := ctx.Deadline()
	if named, ok := ctx.Value(limitKey{}).(namedDeadline); ok && named.at.Equal(at) {
		return named.limit
	}
	return Limit{Setting: "the deadline of the caller's context"}
}

// Do calls request under the limit, and explains its error.
func (l Limit) Do(ctx context.Context, request func(context.Context) error) error {
	start := time.Now()
	ctx, cancel := l.Context(ctx)
	defer cancel()
	return Explain(ctx, start, request(ctx))
}

// Explain adds the limit to the error of a request that began at start and timed out. It
// returns other errors unchanged, including the store's replies, however late they are.
func Explain(ctx context.Context, start time.Time, err error) error {
	if !isFailure(err) {
		return err
	}
	return LimitOf(ctx).explain(ctx, start, err)
}

// Explain is like the function Explain, for a context whose deadline comes from l alone.
func (l Limit) Explain(ctx context.Context, err error) error {
	if !isFailure(err) {
		return err
	}
	deadline, _ := ctx.Deadline()
	return l.explain(ctx, deadline.Add(-l.Duration), err)
}

func isFailure(err error) bool {
	return errors.Is(err, driver.ErrUnknown) || errors.Is(err, driver.ErrUnavailable) || errors.Is(err, context.DeadlineExceeded)
}

func (l Limit) explain(ctx context.Context, start time.Time, err error) error {
	if _, explained := errors.AsType[*NoReplyError](err); explained {
		return err
	}
	elapsed, setting := time.Since(start), SettingOf(err)
	timedOut := setting != "" || mentions(err, "i/o timeout", "deadline exceeded", "timed out")
	// The clock decides, because a socket can notice the deadline before the context does. A
	// quorum gives up a tenth earlier, in order to say which of its servers are silent.
	if deadline, ok := ctx.Deadline(); ok {
		allowed := deadline.Sub(start)
		if elapsed >= allowed || elapsed >= allowed/8*7 && (timedOut || mentions(err, "no reply")) {
			if l.Duration == 0 {
				l.Duration = max(allowed, 0)
			}
			return &NoReplyError{l, err}
		}
	}
	switch {
	case !timedOut, ctx.Err() == context.Canceled:
		return err
	case setting == "":
		setting = "a timeout of the connection or the server"
	}
	if elapsed > time.Second { // the limit itself is unknown here, and is usually a round number
		elapsed = elapsed.Truncate(100 * time.Millisecond)
	}
	return &NoReplyError{Limit{elapsed, setting}, err}
}

// mentions looks at the text, because some client libraries keep nothing else of a cause.
func mentions(err error, phrases ...string) bool {
	text := err.Error()
	return slices.ContainsFunc(phrases, func(p string) bool { return strings.Contains(text, p) })
}

// NoReplyError is the error of a request that timed out.
type NoReplyError struct {
	Limit Limit
	Err   error
}

func (e *NoReplyError) Unwrap() error { return e.Err }

func (e *NoReplyError) Error() string {
	text := fmt.Sprintf("no reply within %v, %s", Round(e.Limit.Duration), e.Limit.Setting)
	if e.Err == driver.ErrUnavailable {
		return e.Err.Error() + ": " + text
	}
	return text + ": " + e.Err.Error()
}

// ForRead converts the explained error of a request that changes nothing. If that timed out,
// there is no outcome to be unsure of.
func ForRead(err error) error {
	if e, ok := errors.AsType[*NoReplyError](err); ok && errors.Is(err, driver.ErrUnknown) {
		return &NoReplyError{e.Limit, driver.ErrUnavailable}
	}
	return err
}

// WithSetting marks err as a timeout that the given setting causes, unless the request's own
// deadline came first. An empty setting marks nothing.
func WithSetting(err error, setting string) error {
	if setting == "" {
		return err
	}
	return &settingError{err, setting}
}

// SettingOf returns the setting that WithSetting or a method TimeoutSetting gives to err, or "".
func SettingOf(err error) string {
	var e interface{ TimeoutSetting() string }
	if errors.As(err, &e) {
		return e.TimeoutSetting()
	}
	return ""
}

type settingError struct {
	error
	setting string
}

func (e *settingError) Unwrap() error          { return e.error }
func (e *settingError) TimeoutSetting() string { return e.setting }

// GaveUp returns the error of a call that stopped waiting or retrying at the limit. Err is
// what kept it from succeeding.
func (l Limit) GaveUp(err error) error { return &gaveUpError{l, err} }

// Attribute corrects the setting in an error that GaveUp has returned.
func Attribute(err error, setting string) error {
	if e, ok := err.(*gaveUpError); ok {
		return Limit{e.limit.Duration, setting}.GaveUp(e.err)
	}
	return err
}

type gaveUpError struct {
	limit Limit
	err   error
}

func (e *gaveUpError) Unwrap() error { return e.err }

func (e *gaveUpError) Error() string {
	if e.limit.Duration == 0 {
		return fmt.Sprintf("gave up at %s: %v", e.limit.Setting, e.err)
	}
	return fmt.Sprintf("gave up after %v, %s: %v", Round(e.limit.Duration), e.limit.Setting, e.err)
}

// Round shortens a duration for a message.
func Round(d time.Duration) time.Duration {
	if d < time.Millisecond {
		return d
	}
	return d.Round(time.Millisecond)
}
