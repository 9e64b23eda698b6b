package holdfast

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/engine"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/output/who"
)

// Errors that this package returns. Match them with [errors.Is]. Every error matches at
// least one of them, unless it reports that the caller's context is done. An error matches
// context.Canceled or context.DeadlineExceeded only in that case, or if MutexOptions.Wait
// or the time of a stand-by has passed.
var (
	// ErrHeld means that another owner holds the lock. See [HeldError].
	ErrHeld = lockerr.ErrHeld
	// ErrTooManyWaiters means that MaxWaiters goroutines are already waiting. The
	// returned error also matches ErrHeld.
	ErrTooManyWaiters = lockerr.ErrTooManyWaiters
	// ErrLost means that the work may have run while another owner held the lock. The
	// message gives the cause.
	ErrLost = lockerr.ErrLost
	// ErrMaxHold means that the lease reached MaxHold.
	ErrMaxHold = lockerr.ErrMaxHold
	// ErrNoProgress means that a leader did not call [Lease.Progress] within
	// ElectionOptions.ProgressTimeout.
	ErrNoProgress = lockerr.ErrNoProgress
	// ErrRevoked means that an operator revoked the lock.
	ErrRevoked = driver.ErrRevoked
	// ErrNotHeld means that the lock was never acquired or is already released. From a Latch,
	// it means that the latch was never set, or that the store has forgotten it.
	ErrNotHeld = lockerr.ErrNotHeld
	// ErrDeadlock means that the call would wait forever: its context already holds the
	// lock or too many of its permits, the "holdfast run" that started the program holds the
	// lock, or the call was chosen to break a cycle under BreakDeadlocks. The returned error
	// also matches ErrHeld. A goroutine that the holder does not wait for should have a
	// context from WithoutLeases.
	ErrDeadlock = errors.New("deadlock")
	// ErrNotDue means that a Once skipped a run. See [NotDueError].
	ErrNotDue = errors.New("not due")
	// ErrExhausted means that a Once has used up its attempts without a success. See
	// [ExhaustedError].
	ErrExhausted = errors.New("no attempt left")
	// ErrKind means that the value stored under the name is not a lock of this kind, or
	// is a semaphore with another limit. See [LimitError].
	// It can last for an hour after a leader has resigned, a latch has opened or a job was reset.
	ErrKind = driver.ErrKind
	// ErrUnavailable means that the store did not reply, or failed in a way that no
	// other error describes.
	ErrUnavailable = driver.ErrUnavailable
	// ErrRefused means that the store rejected the request, for example because a
	// permission is missing.
	ErrRefused = driver.ErrRefused
	// ErrNoQuorum means that too few of a quorum's servers replied.
	ErrNoQuorum = errors.New("no quorum")
	// ErrNotReplicated means that too few replicas confirmed the lock in time, so it
	// was not acquired.
	ErrNotReplicated = driver.ErrNotReplicated
	// ErrUnknown means that the lock was either released or lost, and another owner
	// may have acquired it since. From a Latch, it means that the update may or may
	// not have been applied, or that the store lost the latch during a wait. No other
	// call but Unlock and Release returns it.
	ErrUnknown = driver.ErrUnknown
	// ErrCorrupt means that the stored lock data is unreadable.
	ErrCorrupt = driver.ErrCorrupt
	// ErrInvalid means that an argument or option is invalid. No request was sent.
	ErrInvalid = lockerr.ErrInvalid
	// ErrClosed means that the client is closed.
	ErrClosed = driver.ErrClosed
)

const backgroundRemedy = "or start background work with holdfast.WithoutLeases"

// sentinels lists the errors that callers can match.
var sentinels = []error{
	ErrHeld, ErrTooManyWaiters, ErrLost, ErrMaxHold, ErrRevoked, ErrNotHeld, ErrDeadlock, ErrNotDue, ErrExhausted,
	ErrKind, ErrUnavailable, ErrRefused, ErrNoQuorum, ErrNotReplicated, ErrUnknown, ErrCorrupt, ErrInvalid, ErrClosed,
	ErrNoProgress,
}

// A HeldError describes the holder of a lock that could not be acquired; [Client.Holder]
// gives more detail. It matches [ErrHeld]. Where they apply, it also matches
// [ErrDeadlock], [ErrTooManyWaiters] or the context error that ended the wait.
type HeldError struct {
	Name    string
	Kind    string        // as in Lease.Kind, or "latch"; empty if unknown
	Owner   string        // an 8-character ID of the holding client; empty if unknown
	Until   time.Time     // when the lock expires unless renewed; zero if never or unknown
	Resting bool          // the lock was unlocked, but its AtLeast time has not passed
	Waited  time.Duration // how long this call waited
	Count   int           // for a latch, the count-downs that remain

	// Host, PID, Program and Label describe Owner as in a [Holder]. They are set after a wait that
	// has timed out, if the store has named the holder in time.
	Host    string
	PID     int
	Program string
	Label   string
	Since   time.Time // when the oldest hold began; zero if unknown, and for a semaphore

	// WriterWaiting means that only readers hold the lock, and that this call, also a
	// reader, had to queue behind a writer.
	WriterWaiting bool

	// Reserved means that nobody holds the lock, but that an earlier waiter, Owner, has its turn.
	Reserved bool

	// Erased means that the store lost the lock while this client was waiting for it. Owner may
	// still be working, so the client stays out, at most until Until.
	Erased bool

	// StandByEnded means that a Once stood by until the next tick or the end of the period.
	StandByEnded bool

	// Deadlock is the cycle that this call was made to break, or nil.
	Deadlock *Deadlock

	cause  error
	reason string // replaces the description of the holder, as when the call would wait for its own context
	limit  string // the setting that ended the wait, if any
	own    bool   // the holder is the caller's client
	remedy string
}

// Error names the lock and its holder.
func (e *HeldError) Error() string {
	var b strings.Builder
	noun := "lock"
	if e.Count > 0 {
		noun = "latch"
	}
	fmt.Fprintf(&b, "%s %q: ", noun, e.Name)
	switch {
	case e.Deadlock != nil:
		return b.String() + "deadlock: " + e.Deadlock.String() + "; release the other locks before trying again"
	case e.reason != "":
		return b.String() + e.reason
	case errors.Is(e.cause, ErrTooManyWaiters):
		return b.String() + "too many waiters; raise MaxWaiters"
	case e.Count > 0:
		fmt.Fprintf(&b, "closed with a count of %d", e.Count)
	case e.Erased:
		fmt.Fprintf(&b, "the store lost its data, and the last holder may still be working, so this client stays out until %s", e.Until.Format(time.RFC3339))
	case e.Resting:
		b.WriteString("reserved by the last holder's AtLeast")
	case e.Reserved:
		b.WriteString("reserved for an earlier waiter")
	case e.WriterWaiting:
		fmt.Fprintf(&b, "a writer is waiting for it, and it is held by reader %s", e.Owner)
	case e.Kind == driver.Permit.String():
		b.WriteString("not enough free permits")
	case e.Owner == "":
		b.WriteString("held")
	case e.Kind == driver.Read.String():
		fmt.Fprintf(&b, "held by reader %s", e.Owner)
	case e.Kind == driver.Write.String():
		fmt.Fprintf(&b, "held by writer %s", e.Owner)
	default:
		fmt.Fprintf(&b, "held by %s", e.Owner)
	}
	if e.own {
		b.WriteString(" (this client)")
	} else if process := who.Process(e.Host, e.PID, strconv.Quote); process != "" {
		separator := ", "
		if e.Kind == driver.Permit.String() {
			separator = ", some held by "
		}
		b.WriteString(separator + process + who.Program(e.Program, e.Label, strconv.Quote))
	}
	// A past expiry may have been renewed, and one holder's permits may not be enough.
	if left := time.Until(e.Until).Round(time.Millisecond); left > 0 && !e.Reserved && !e.Erased && e.Kind != driver.Permit.String() {
		fmt.Fprintf(&b, " for up to %v", left)
		if !e.Resting {
			b.WriteString(" unless renewed")
		}
	}
	if e.Waited > 0 {
		fmt.Fprintf(&b, ", waited %v", e.Waited.Round(time.Millisecond))
	}
	if e.limit != "" {
		fmt.Fprintf(&b, " (%s)", e.limit)
	}
	if e.cause != nil && e.cause != context.DeadlineExceeded { // Wait may have passed, not a context
		fmt.Fprintf(&b, ": %v", e.cause)
	}
	if e.remedy != "" {
		b.WriteString("; " + e.remedy)
	}
	return b.String()
}

// Unwrap returns the errors that e matches.
func (e *HeldError) Unwrap() []error {
	if e.cause == nil {
		return []error{ErrHeld}
	}
	return []error{ErrHeld, e.cause}
}

// wrap converts an internal error to a public one that names the operation and the lock.
// It returns nil, and errors that already name a lock, unchanged. Every public method
// returns its errors through wrap, which makes sure that they match a sentinel.
func wrap(op, name string, err error) error {
	if err == nil {
		return nil
	}
	if e, ok := err.(*engine.HeldError); ok {
		held := &HeldError{
			Name: name, Kind: e.Kind, Owner: e.Owner, Until: e.Until, Resting: e.Resting, Waited: e.Waited,
			WriterWaiting: e.WriterWaiting, Reserved: e.Reserved, Erased: e.Erased, cause: e.Cause,
		}
		if broken, ok := e.Cause.(deadlockError); ok {
			held.Deadlock, held.cause = broken.cycle, ErrDeadlock
		}
		return held
	}
	_, isHeld := errors.AsType[*HeldError](err)
	_, isWrapped := errors.AsType[*opError](err)
	if isHeld || isWrapped {
		return err
	}
	if !lockerr.IsAny(err, sentinels...) {
		err = lockerr.Matching(err, ErrUnavailable)
	}
	return &opError{op: op, name: name, err: err}
}

// wrapContext is like wrap, but an error that reports the end of ctx needs no sentinel.
func wrapContext(ctx context.Context, op, name string, err error) error {
	if _, held := err.(*HeldError); held || err == nil || !errors.Is(err, ctx.Err()) {
		return wrap(op, name, err)
	}
	if limit := lockerr.LimitOf(ctx); ctx.Err() == context.DeadlineExceeded && !strings.Contains(err.Error(), limit.Setting) {
		err = limit.GaveUp(err)
	}
	return &opError{op: op, name: name, err: err}
}

// explainWait names the limit in the error of a wait that ctx or wait has ended. It leaves a
// store's error at the deadline of ctx to wrapContext.
func explainWait(ctx context.Context, name string, wait lockerr.Limit, err error) error {
	if ctx.Err() != nil {
		wait = lockerr.LimitOf(ctx)
	}
	if e, ok := err.(*engine.HeldError); ok && e.Cause == context.DeadlineExceeded {
		held := wrap("", name, err).(*HeldError)
		held.limit = wait.Setting
		return held
	}
	if ctx.Err() == nil && errors.Is(err, context.DeadlineExceeded) {
		return wait.GaveUp(err)
	}
	return err
}

// requestError converts the error of a store request that ran under the caller's ctx.
func requestError(ctx context.Context, err error) error {
	ctxErr := ctx.Err()
	if deadline, ok := ctx.Deadline(); ok && ctxErr == nil && !time.Now().Before(deadline) {
		ctxErr = context.DeadlineExceeded // a socket has noticed first
	}
	return lockerr.WithContextError(lockerr.FromStore(err), ctxErr)
}

type opError struct {
	op, name string
	err      error
}

func (e *opError) Unwrap() error { return e.err }

func (e *opError) Error() string {
	msg := e.op
	if e.name != "" {
		msg += " " + lockerr.QuoteName(e.name, e.err)
	}
	msg += ": " + e.err.Error()
	if r := remedy(e.err); r != "" {
		msg += "; " + r
	}
	return msg
}

// remedy returns advice for a loss or a bare sentinel error. Any other error gives its
// own advice, if there is any.
func remedy(err error) string {
	switch e := err.(type) {
	case *lockerr.StoreError:
		err = e.Err
	case *engine.LostError:
		if !strings.Contains(e.Error(), "; ") { // it may quote a store's remedy
			return "another owner may hold it, so protect reads and writes with the fencing token"
		}
	}
	switch err {
	case ErrMaxHold:
		return "raise MaxHold"
	case ErrNoProgress:
		return "call Lease.Progress more often, or raise ProgressTimeout"
	case ErrNotHeld:
		return "the lease was already unlocked"
	case ErrKind:
		return "choose another name"
	case ErrCorrupt:
		return "inspect the stored value and remove it"
	case ErrUnknown:
		return "the lock was released or lost, so check your writes against the fencing token"
	case ErrClosed:
		return "open a new client"
	}
	return ""
}

// isStoreError reports whether err includes a failure of the store.
func isStoreError(err error) bool {
	_, fromStore := errors.AsType[*lockerr.StoreError](err)
	return fromStore || errors.Is(err, ErrUnavailable)
}
