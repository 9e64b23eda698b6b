package holdfast

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

// Limits of the period of a [Once].
const (
	MinPeriod = time.Second
	MaxPeriod = 366 * 24 * time.Hour
)

const (
	// runRetention is how long after its period the record of a run is kept for operators.
	runRetention = 7 * 24 * time.Hour

	// startWindow is how long a call that does not wait gives the lock's holder to record its
	// run. Callers that start together then skip the run instead of finding the lock held.
	// The holder's write competes with their requests, so it gets the time of any request.
	startWindow = defaultTimeout
)

// A Once runs a job at most once per period among all clients of a store. It has no state of
// its own and is safe for concurrent use.
//
// A run is due unless another one started less than a period ago on the store's clock. A tenth
// of the period, up to a minute, is subtracted, to allow for a scheduler's jitter. A daily job
// on local time needs a period such as 20 hours, because a day can have 23. A run counts whether
// it succeeds, fails or crashes.
//
// A run holds the [Mutex] of the same name, so runs never overlap.
type Once struct {
	lock   Mutex
	period time.Duration
}

// OnceOptions configures a [Once]. A nil *OnceOptions selects the defaults. The fields have the
// same meaning and defaults as in [MutexOptions].
type OnceOptions struct {
	// TTL is how long the store keeps a run's lock after its last renewal.
	TTL time.Duration

	// NoRenew disables renewal, so a run's lease ends within one TTL.
	NoRenew bool

	// MaxHold ends a run's lease this long after the grant.
	MaxHold time.Duration

	// Margin is how long before the lock expires a run's lease ends if renewals fail.
	Margin time.Duration

	// Wait limits how long a run that is due waits for the previous one to end.
	Wait time.Duration

	// Patience is how long a call keeps retrying while the store is unavailable.
	Patience time.Duration
}

// Once returns the job with the given name and a period of [MinPeriod] to [MaxPeriod]. Nil
// options select the defaults. It sends no request. An invalid argument, or a store that lacks
// this kind, is reported as [ErrInvalid] by the methods.
func (c *Client) Once(name string, period time.Duration, o *OnceOptions) *Once {
	if o == nil {
		o = new(OnceOptions)
	}
	return &Once{period: period, lock: Mutex{client: c, name: name, kind: driver.Mutex, neverReentrant: true, opts: MutexOptions{
		TTL: o.TTL, NoRenew: o.NoRenew, MaxHold: o.MaxHold, Margin: o.Margin, Wait: o.Wait, Patience: o.Patience,
		NoHandoff: true,
	}}}
}

// Name returns the job's name.
func (o *Once) Name() string {
	if o == nil {
		return ""
	}
	return o.lock.name
}

// Do runs fn if a run is due, records whether it failed, and reports whether it ran. Skipping
// is not an error. If the previous run is still going after its period, Do waits for it to end.
// The errors are those of [Mutex.Do].
func (o *Once) Do(ctx context.Context, fn func(ctx context.Context, lease *Lease) error) (ran bool, err error) {
	return doRun(ctx, o.Start, fn)
}

// TryDo is like [Once.Do], but returns a [*HeldError] if the lock stays held for three
// seconds although a run is due.
func (o *Once) TryDo(ctx context.Context, fn func(ctx context.Context, lease *Lease) error) (ran bool, err error) {
	return doRun(ctx, o.TryStart, fn)
}

func doRun(ctx context.Context, start func(context.Context) (*Run, error), fn func(context.Context, *Lease) error) (bool, error) {
	run, err := start(ctx)
	if errors.Is(err, ErrNotDue) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	ran := false
	err = run.do(ctx, func(ctx context.Context, l *Lease) error {
		ran = true
		outcome := RunFailed // also if fn panics
		defer func() { _ = run.Report(outcome, "") }()
		err := fn(ctx, l)
		if err == nil {
			outcome = RunSucceeded
		}
		return err
	})
	if !ran {
		err = mayCount(err)
	}
	return ran, err
}

// mayCount returns the error of a run that did not start although its record may be stored.
func mayCount(err error) error {
	return fmt.Errorf("%w; %w", err, lockerr.ErrMayCount)
}

// Start is like [Once.Do], but returns the run to the caller, who must unlock it. If no run is
// due, it returns a [*NotDueError].
func (o *Once) Start(ctx context.Context) (*Run, error) {
	run, err := o.start(ctx, true)
	return run, o.wrap(ctx, err)
}

// TryStart is like [Once.Start], but waits only as long as [Once.TryDo].
func (o *Once) TryStart(ctx context.Context) (*Run, error) {
	run, err := o.start(ctx, false)
	if held, ok := err.(*HeldError); ok && ctx.Err() == nil && held.cause == context.DeadlineExceeded {
		held.cause, held.limit = nil, "" // the caller set no limit
	}
	return run, o.wrap(ctx, err)
}

func (o *Once) wrap(ctx context.Context, err error) error {
	switch err.(type) {
	case *NotDueError, *HeldError, *opError:
		return err
	}
	return wrapContext(ctx, "start", o.Name(), err)
}

func (o *Once) start(ctx context.Context, wait bool) (*Run, error) {
	if err := o.check(ctx); err != nil {
		return nil, err
	}
	lock, records := o.lock, o.lock.client.records
	patience, setting := cmp.Or(lock.opts.Patience, lock.opts.Wait, lock.opts.effectiveTTL()), lockerr.PatienceSetting
	if limit := lock.opts.Wait; limit > 0 && (patience < 0 || patience >= limit) {
		patience, setting = limit, lockerr.WaitSetting
	}
	if !wait {
		lock.opts.Wait, lock.waitSetting, patience = startWindow, "the fixed limit for a run that does not wait", 0
	}
	last, err := records.Get(ctx, lock.name, patience)
	if err = cmp.Or(lockerr.Attribute(err, setting), o.checkDue(last)); err != nil {
		return nil, err
	}
	l, err := o.lockWhileDue(ctx, &lock)
	if (errors.Is(err, ErrHeld) || errors.Is(err, ErrUnavailable)) && ctx.Err() == nil {
		// On a busy machine the wait can end before this client has seen the holder's run.
		if r, readErr := records.Get(ctx, lock.name, 0); readErr == nil {
			err = cmp.Or(o.checkDue(r), err)
		}
	}
	if err != nil {
		return nil, err
	}
	run, err := o.recordStart(ctx, l, last)
	if err != nil {
		_ = l.unlock() // a failed release continues in the background
	}
	return run, err
}

// lockWhileDue acquires the lock, but stops waiting as soon as its holder records a run.
func (o *Once) lockWhileDue(ctx context.Context, lock *Mutex) (*Lease, error) {
	c := lock.client
	due, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	src := record.Source{Kind: record.Once, Name: lock.name, Wait: c.records.WaitValue}
	src.Read = func(ctx context.Context) (record.Record, time.Duration, error) {
		r, err := c.records.Get(ctx, lock.name, 0)
		return r, 0, err
	}
	c.engine.Go(func() {
		for r := range c.records.Follow(due, src, -1) { // Lock reports a failing store
			if err := o.checkDue(r); errors.Is(err, ErrNotDue) {
				cancel(err)
				return
			}
		}
	})
	l, err := lock.Lock(due)
	if skip, ok := context.Cause(due).(*NotDueError); ok && err != nil {
		return nil, skip
	}
	return l, err
}

// recordStart replaces last with the record of a new run. The compare-and-set, not the lock, is
// what allows only one run, so that also holds for a caller that has lost its lock.
func (o *Once) recordStart(ctx context.Context, l *Lease, last record.Record) (*Run, error) {
	c := o.lock.client
	r := record.Record{Name: o.lock.name, Kind: record.Once, Token: l.Token(), Period: o.period}
	r.Host, r.PID = c.hostAndPID()
	for {
		if err := l.handle.Err(); err != nil {
			return nil, err
		}
		r.Version = last.NextVersion()
		res, err := c.records.Put(ctx, r, last.Version, o.period+runRetention, max(time.Until(l.Deadline()), 0))
		if err = lockerr.Attribute(err, lockerr.DeadlineSetting); res.Written {
			if err := l.handle.Err(); err != nil { // the next run may have started by now
				return nil, mayCount(err)
			}
			l.inseparable = true
			return &Run{Lease: l, record: r, started: time.Now()}, nil
		}
		if err != nil && res.Unconfirmed {
			return nil, mayCount(err)
		}
		last = res.Stored
		if err = cmp.Or(err, o.checkDue(last)); err != nil {
			return nil, err
		}
	}
}

// checkDue returns an error unless a run may follow the one in r.
func (o *Once) checkDue(r record.Record) error {
	if err := r.Check(record.Once); err != nil || r.Token == 0 {
		return err
	}
	if left := minInterval(o.period) - r.Age - r.Took; left > 0 {
		return &NotDueError{Name: r.Name, Last: newRunInfo(r), Due: time.Now().Add(left)}
	}
	return nil
}

// minInterval returns the shortest time between the starts of two runs.
func minInterval(period time.Duration) time.Duration { return period - min(period/10, time.Minute) }

// Reset forgets the last run, so that the next one is due at once. It does not stop a run.
func (o *Once) Reset(ctx context.Context) error {
	err := o.check(ctx)
	if err == nil {
		err = o.reset(ctx)
	}
	return wrapContext(ctx, "reset", o.Name(), err)
}

func (o *Once) reset(ctx context.Context) error {
	records, patience := o.lock.client.records, cmp.Or(o.lock.opts.Patience, defaultTTL)
	last, err := records.Get(ctx, o.lock.name, patience)
	err = cmp.Or(err, last.Check(record.Once))
	// The write is repeated if the run has reported its outcome meanwhile. A later run stays.
	for token := last.Token; err == nil && token != 0 && last.Token == token; {
		var res record.Result
		none := record.Record{Name: last.Name, Version: last.NextVersion(), Kind: record.Once}
		res, err = records.Put(ctx, none, last.Version, record.IdleTTL, patience)
		last = res.Stored
	}
	return err
}

func (o *Once) check(ctx context.Context) error {
	if o == nil {
		return errNoClient
	}
	if o.period < MinPeriod || o.period > MaxPeriod {
		return lockerr.Invalid("period %v is out of range; use %v to 366 days", o.period, MinPeriod)
	}
	return o.lock.checkWithRecord(ctx, record.Once)
}

// A Run is one run of a [Once]. Call [Run.Report] when the work is done, and then Unlock.
type Run struct {
	*Lease
	record  record.Record
	started time.Time // when the store confirmed the record

	mu       sync.Mutex // guards reported
	reported bool
}

// An Outcome says how a run ended.
type Outcome string

// Outcomes of a run.
const (
	RunSucceeded   Outcome = "succeeded"
	RunFailed      Outcome = "failed"
	RunInProgress  Outcome = "running"     // it has reported nothing yet
	RunInterrupted Outcome = "interrupted" // it reported nothing, and no longer holds the lock
)

// RunInfo describes the last run of a [Once]. Anyone who can write to the store controls its
// strings.
type RunInfo struct {
	Token   int64
	Host    string
	PID     int
	Period  time.Duration // the period that the run was started with
	Started time.Time     // on this machine's clock
	Due     time.Time     // when the next run with that period may start
	Outcome Outcome
	Took    time.Duration // 0 unless the run has reported its outcome
	Details string        // see Run.Report
}

func newRunInfo(r record.Record) RunInfo {
	started := time.Now().Add(-r.Age - r.Took)
	info := RunInfo{
		Token: r.Token, Host: r.Host, PID: r.PID, Period: r.Period, Started: started, Due: started.Add(minInterval(r.Period)),
		Outcome: Outcome(r.Outcome), Took: r.Took, Details: r.Text,
	}
	if info.Outcome == "" {
		info.Outcome = RunInProgress
	}
	return info
}

// Report records the run's outcome, which is [RunSucceeded] or [RunFailed], for operators. The
// details are UTF-8 text of at most [MaxValueBytes], such as an exit code. Report makes one
// attempt, within Options.Timeout. It does nothing if it was called before or if a later run has
// started, and it does not affect when the next run is due.
func (r *Run) Report(outcome Outcome, details string) error {
	if r == nil || !r.acquired() {
		return wrap("report the outcome of", "", errNeverAcquired)
	}
	return wrap("report the outcome of", r.Name(), r.report(outcome, details))
}

func (r *Run) report(outcome Outcome, details string) error {
	if outcome != RunSucceeded && outcome != RunFailed {
		return lockerr.Invalid("outcome %q cannot be reported; use RunSucceeded or RunFailed", outcome)
	}
	if err := checkText("text of the details", details); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.reported {
		return nil
	}
	r.reported = true
	// The store restarts the record's age, so it must say how long ago the run started.
	next := r.record
	next.Version, next.Outcome, next.Text, next.Took = next.NextVersion(), string(outcome), details, time.Since(r.started)
	_, err := r.client.records.Put(context.Background(), next, r.record.Version, next.Period+runRetention, 0)
	return err
}

// A NotDueError reports that a [Once] skipped a run. It matches [ErrNotDue].
type NotDueError struct {
	Name string
	Last RunInfo   // its outcome is RunInProgress also if it was interrupted
	Due  time.Time // when the next run may start
}

// Error says when the last run started and when the next is due.
func (e *NotDueError) Error() string {
	return fmt.Sprintf("%q is not due for another %v; its last run started %v ago",
		e.Name, time.Until(e.Due).Round(time.Second), time.Since(e.Last.Started).Round(time.Second))
}

// Unwrap returns ErrNotDue.
func (e *NotDueError) Unwrap() error { return ErrNotDue }
