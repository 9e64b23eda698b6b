// Package wait implements --wait and --no-wait. It retries a store that is unreachable or busy,
// and tells such a store from an overloaded machine.
package wait

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/nesting"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

// BusyTimeout limits the retries of a subcommand whose SQLite store or machine is busy.
const BusyTimeout = time.Minute

// burstTimeout replaces BusyTimeout while SQLite's other writers take turns, as in a burst of runs.
const burstTimeout = 10 * time.Minute

// minOpenTime is the time for the store's first reply, however short --wait is.
const minOpenTime = 5 * time.Second

// A Waiter is the base of a subcommand that waits for its store. Call Prepare before Retry
// and Open.
type Waiter struct {
	StoreFlags connect.Flags
	Wait       time.Duration // --wait; 0 without the flag
	NoWait     bool
	heldExit   cmdline.ExitCode
	canWait    bool // the subcommand has --wait

	Out   *output.Printer
	Store *connect.Store // nil until Open succeeds
	Outer []nesting.Lock // the enclosing locks
	Start time.Time      // of the wait

	names   []string
	current func() string
	options holdfast.Options
}

// Prepare reads the enclosing locks. The subcommand waits for names, and current returns the
// one that it has reached. The client gets the options o, which must have an observer.
func (w *Waiter) Prepare(names []string, current func() string, o holdfast.Options) {
	w.names, w.current, w.options = names, current, o
	var err error
	if w.Outer, err = nesting.Outer(); err != nil {
		w.Out.Warnf("%v", err)
	}
}

// Retry starts the wait and calls attempt with a timeout for opening the store, or 0
// without --wait. The library does not retry a store that has never replied, so Retry does
// that for the duration of --wait. It also retries if the store or this machine is only busy.
func (w *Waiter) Retry(ctx context.Context, attempt func(timeout time.Duration) error) error {
	w.Start = time.Now()
	progress := w.Start // when other writers were last seen to take turns
	var timeout time.Duration
	if w.Wait > 0 {
		timeout = max(w.Wait, minOpenTime)
	}
	for failures := 1; ; failures++ {
		err := attempt(timeout)
		if errors.Is(err, lockerr.ErrMayCount) {
			return err
		}
		if errors.Is(err, sqlitestore.ErrBusy) && errors.Is(err, lockerr.ErrOutpaced) {
			progress = time.Now()
		}
		if isBusy(err) && w.outwaitsBusyStore(err, progress) && ctx.Err() == nil {
			slowToOpen := w.Store == nil && time.Since(w.Start) >= BusyTimeout
			if slowToOpen || errors.Is(err, lockerr.ErrNoConnection) { // These may need an operator.
				w.options.Observer(ctx, holdfast.Event{Kind: holdfast.AcquireFailed, Name: w.current(), Err: err})
			}
			backoff.Sleep(ctx, retryDelay(err, failures))
			continue
		}
		if !IsOutage(err) || w.Left() <= 0 || ctx.Err() != nil {
			return err
		}
		w.options.Observer(ctx, holdfast.Event{Kind: holdfast.AcquireFailed, Name: w.current(), Err: err})
		// A long pause must leave part of --wait for another attempt.
		longest := min(w.Left()/2+backoff.Delay(1), w.Left())
		backoff.Sleep(ctx, min(retryDelay(err, failures), longest))
		if w.Left() <= 0 {
			return err
		}
		timeout = max(w.Left(), time.Second)
	}
}

// isBusy reports whether err comes from other work, and says nothing against the store or the lock.
func isBusy(err error) bool {
	return errors.Is(err, sqlitestore.ErrBusy) || errors.Is(err, lockerr.ErrNoConnection) || errors.Is(err, errStarved)
}

// outwaitsBusyStore reports whether a run without --wait tries a busy store again. One that
// is waiting for the lock has no limit, because it may have been doing so for long already.
// That includes its wait for SQLite's other writers, which show that the store works.
func (w *Waiter) outwaitsBusyStore(err error, progress time.Time) bool {
	behindWriters := w.canWait && errors.Is(err, sqlitestore.ErrBusy)
	waiting := !w.NoWait && (w.Store != nil || behindWriters)
	inTime := time.Since(progress) < BusyTimeout && time.Since(w.Start) < burstTimeout
	return w.Wait == 0 && (waiting || inTime)
}

// Left returns the rest of --wait. It is not positive without the flag.
func (w *Waiter) Left() time.Duration { return w.Wait - time.Since(w.Start) }

// IsOutage reports whether err is a failure of the store that may pass.
func IsOutage(err error) bool {
	if _, final := errors.AsType[*exit.Error](err); final {
		return false
	}
	return exit.Code(err) == exit.Unavailable || errors.Is(err, driver.ErrTemporary)
}

// Open opens the store unless it is open. A timeout of 0 sets no limit.
func (w *Waiter) Open(ctx context.Context, timeout time.Duration) error {
	if w.Store != nil {
		return nil
	}
	ctx, cancel := OpenContext(ctx, timeout)
	defer cancel()
	// A nested run may only read, which a store that cannot grant locks still allows.
	o := w.options
	o.NoPing = slices.ContainsFunc(w.Outer, func(o nesting.Lock) bool { return slices.Contains(w.names, o.Name) })
	return MarkStarved(func() (err error) {
		w.Store, err = connect.Open(ctx, &w.StoreFlags, w.Out, o)
		return err
	})
}

// OpenContext applies the timeout that [Waiter.Retry] gives to an attempt.
func OpenContext(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	if timeout == 0 {
		return ctx, func() {}
	}
	return lockerr.Limit{Duration: timeout, Setting: "the limit for opening the store, which follows from --wait"}.Context(ctx)
}

// WithFlagLimits names the limits in a library error by their flags. patience names the
// limit for retries.
func WithFlagLimits(err error, patience string) error {
	if err == nil {
		return nil
	}
	text := strings.NewReplacer(lockerr.WaitSetting, "the rest of --wait", lockerr.PatienceSetting, patience).Replace(err.Error())
	return lockerr.Matching(errors.New(text), err)
}

// ReportHeld reports a held lock or a closed latch, as the event e or as text. It returns an error
// with the exit code, which --held-exit replaces.
func (w *Waiter) ReportHeld(e output.Event, text string, code int, waited time.Duration) error {
	if w.heldExit.Given {
		code = w.heldExit.Code
	}
	e.Code, e.Waited = &code, lockjson.Seconds(waited)
	switch {
	case w.Out.JSON:
		w.Out.Emit(e)
	case w.NoWait:
		w.Out.Infof("held", "%s (--no-wait)", text)
	default:
		w.Out.Infof("held", "%s (waited %s)", text, duration.Brief(waited))
	}
	return exit.Silent(code)
}

// GiveUp is like ReportHeld for a wait that --wait or --no-wait ends now.
func (w *Waiter) GiveUp(e output.Event, text string) error {
	if w.NoWait {
		return w.ReportHeld(e, text, exit.Held, time.Since(w.Start))
	}
	return w.ReportHeld(e, text, exit.Timeout, time.Since(w.Start))
}
