package holdfast

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

// A Run is one run of a [Once]. Call [Run.Report] when the work is done, or [Run.Undo] if it
// could not begin, and then Unlock. [Run.Do] does all of that.
type Run struct {
	*Lease
	record  record.Record
	tick    time.Time   // in the caller's zone
	started time.Time   // when the store confirmed the record
	setup   *time.Timer // calls recordBeginning

	previous record.Record // the one that record replaced
	read     time.Time     // when previous had its Age

	mu       sync.Mutex // guards reported
	reported bool
}

// An Outcome says how a run ended.
type Outcome string

// Outcomes of a run.
const (
	RunSucceeded   Outcome = record.Succeeded
	RunFailed      Outcome = record.Failed
	RunInProgress  Outcome = "running"          // it has reported nothing yet
	RunInterrupted Outcome = record.Interrupted // it was told to stop, or lost its lock without a report
	RunStarted     Outcome = "started"          // it was Overlapping, and nothing more is on record
)

// RunInfo describes a run of a [Once]. Anyone who can write to the store controls its strings.
type RunInfo struct {
	Token    int64
	Host     string
	PID      int
	Period   time.Duration // the period that the run was started with, or the time to its next tick
	Started  time.Time     // on this machine's clock
	Due      time.Time     // when the next run with that period may start, or the next tick
	Outcome  Outcome
	Took     time.Duration // 0 unless the run has reported its outcome
	Details  string        // see Run.Report
	Tick     time.Time     // zero for a run per period
	Schedule string        // see Tick.Schedule
	Attempt  int           // 1 for the first run of its tick or period
	Starting bool          // it is in progress, but may still be undone; see OnceOptions.Setup
	Program  string        // see OnceOptions.Program

	// Only "holdfast cron" sets these.
	Manual      bool   // an operator started it, so it has no Tick
	Overlapping bool   // it runs without the lock
	Output      string // the end of what it printed; kept only for the last failure
}

func newRunInfo(r record.Record) RunInfo {
	now := time.Now()
	info := RunInfo{
		Token: r.Token, Host: r.Host, PID: r.PID, Period: r.Period, Started: now.Add(-r.SinceStart()), Due: r.Next,
		Outcome: Outcome(r.Outcome), Took: r.Duration(), Details: r.Text, Tick: r.Tick, Schedule: r.Schedule, Attempt: r.Retries + 1,
		Program: r.Program,
	}
	if r.Next.IsZero() {
		info.Due = now.Add(minInterval(r.Period) - r.SinceFirstAttempt())
	}
	if info.Outcome == "" {
		info.Outcome, info.Starting = RunInProgress, r.Starting
	}
	return info
}

// Attempt returns 1 for the first run of a tick or period, 2 for the second, and so on.
func (r *Run) Attempt() int {
	if r == nil {
		return 0
	}
	return r.record.Retries + 1
}

// Tick returns the instant for which the run was scheduled, or the zero time for a run per period.
func (r *Run) Tick() time.Time {
	if r == nil {
		return time.Time{}
	}
	return r.tick
}

// Previous returns the run before this one, or the zero RunInfo if there is none on record.
func (r *Run) Previous() RunInfo {
	if r == nil || r.previous.Token == 0 {
		return RunInfo{}
	}
	last := r.previous
	if last.Age += time.Since(r.read); last.Outcome == "" {
		last.Outcome = record.Interrupted
	}
	return newRunInfo(last)
}

// beginDelay saves a write if the outcome follows at once.
const beginDelay = 20 * time.Millisecond

// Begin tells other calls that the work has begun, so that they may skip it. It does not block.
// See OnceOptions.Setup.
func (r *Run) Begin() {
	if r != nil && r.setup != nil && r.setup.Stop() {
		r.setup.Reset(beginDelay)
	}
}

func (r *Run) recordBeginning() {
	// After a failure, the other calls only wait longer.
	_ = r.client.records.ReplaceRun(r.Context(), r.record, r.record, r.started, -1)
}

// Do is the part of [Once.Do] that follows [Once.Start]: it runs fn unless the lease has ended,
// reports the outcome and unlocks. If fn calls Unlock, that ends its lease, but the lock stays held
// until the outcome is recorded. Only the type of fn's error is stored, unless fn calls [Run.Report].
func (r *Run) Do(ctx context.Context, fn func(ctx context.Context, lease *Lease) error) (ran bool, err error) {
	if r == nil || !r.acquired() {
		return false, wrap("hold", "", errNeverAcquired)
	}
	guard := r.Lease
	if h, err := r.handle.Reenter(driver.Mutex); err == nil {
		guard = r.client.newLease(r.values, h)
	}
	outcome, details, unlockedEarly := RunFailed, "the job panicked", false
	defer func() {
		if ran { // An error about the report might make the caller repeat finished work.
			_ = r.report(ctx, guard, outcome, details)
		} else {
			err = r.undoAfter(ctx, err)
		}
		// A lease that has expired during the report says nothing against the finished work.
		cause := guard.handle.Err()
		expired := errors.Is(cause, ErrLost) && !errors.Is(cause, driver.ErrGone)
		if loss := guard.unlock(); errors.Is(loss, ErrLost) && !errors.Is(err, ErrLost) && !expired && !unlockedEarly {
			err = lockerr.Join(wrap("hold", r.Name(), loss), err)
		}
	}()
	err = r.do(ctx, func(ctx context.Context, l *Lease) error {
		ran = true
		r.Begin()
		err := fn(ctx, l)
		ended := l.handle.Err()
		switch unlockedEarly = errors.Is(ended, ErrNotHeld); {
		case ended != nil && !unlockedEarly: // fn may have stopped early without an error
			details = storedText(ended.Error())
		case err != nil:
			details = storedText(record.DescribeError(err))
		default:
			outcome, details = RunSucceeded, ""
		}
		return err
	})
	return ran, err
}

// Report records the run's outcome: [RunSucceeded], [RunFailed] or, for work that was told to stop,
// [RunInterrupted]. The details are UTF-8 text of at most [MaxValueBytes] for operators, such as
// an exit code. Passwords in their URLs are masked.
//
// Call Report before Unlock, because a run without an outcome counts as interrupted, and another
// attempt may follow it. For that reason Report retries while the lease lasts. It retries a success
// even after the lease is lost, until two TTLs have passed or the client is closed.
//
// Report does nothing if it or Undo was called before, or if a later run has started.
func (r *Run) Report(outcome Outcome, details string) error {
	if r == nil || !r.acquired() {
		return wrap("report the outcome of", "", errNeverAcquired)
	}
	return wrap("report the outcome of", r.Name(), r.report(context.Background(), r.Lease, outcome, details))
}

func (r *Run) report(ctx context.Context, l *Lease, outcome Outcome, details string) error {
	if outcome != RunSucceeded && outcome != RunFailed && outcome != RunInterrupted {
		return lockerr.Invalid("outcome %q cannot be reported; use RunSucceeded, RunFailed or RunInterrupted", outcome)
	}
	if err := checkText("text of the details", details); err != nil {
		return err
	}
	next := r.record
	next.Outcome, next.Text, next.Ran = string(outcome), storedText(details), time.Since(r.started)
	if outcome != RunSucceeded { // A run without an outcome counts the same, so this need not be late.
		ctx = l.Context()
	}
	return r.replace(ctx, l, next, r.started)
}

// storedText masks before it cuts, because the rest of a URL is what shows its password.
func storedText(s string) string { return record.Cut(record.MaskSecrets(s), MaxValueBytes) }

// Undo restores the record from before this run, so that it uses up neither its tick or period
// nor an attempt. Call it instead of [Run.Report] if none of the work was done. It retries as
// Report does.
func (r *Run) Undo() error {
	if r == nil || !r.acquired() {
		return wrap("undo the run of", "", errNeverAcquired)
	}
	return wrap("undo the run of", r.Name(), r.undo(context.Background()))
}

func (r *Run) undo(ctx context.Context) error {
	last := r.previous
	last.Kind = record.Once
	if last.Outcome != "" {
		last.Ran = max(last.Duration(), 1) // Took is about to grow
	}
	return r.replace(ctx, r.Lease, last, r.read.Add(-last.SinceStart()))
}

// undoAfter undoes a run that cause has kept from starting, and returns the error for the caller.
func (r *Run) undoAfter(ctx context.Context, cause error) error {
	if r.undo(ctx) != nil {
		return mayCount(cause)
	}
	return cause
}

// replace writes next in place of the run's own record. Its last run began at the given time.
// It retries while l lasts. If l is lost, it goes on until ctx ends or two TTLs have passed in all.
func (r *Run) replace(ctx context.Context, l *Lease, next record.Record, started time.Time) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.reported {
		return nil
	}
	r.reported = true
	r.setup.Stop()
	late, cancel := context.WithTimeout(ctx, 2*l.handle.Config().TTL)
	defer cancel()
	records := r.client.records
	mayBeLost := errors.Is(l.handle.Err(), ErrLost) || time.Since(r.started) > minRestore
	if mayBeLost && r.isReplaced() {
		return nil
	}
	err := records.ReplaceRun(context.Background(), r.record, next, started, 0)
	for _, ctx := range []context.Context{l.Context(), late} {
		if err == nil || errors.Is(l.handle.Err(), ErrNotHeld) {
			break
		}
		if retryErr := records.ReplaceRun(ctx, r.record, next, started, -1); retryErr == nil || ctx.Err() == nil {
			return retryErr
		}
	}
	return err
}

// minRestore is less than the time that a store needs to restore a backup and to start another run.
const minRestore = time.Second

// isReplaced reports whether a later run is on record. After a restored backup, its version can be
// the lower one, if its clock is behind. The read is not repeated, and its failure is
// ignored, because a report that comes too late lets the tick run again.
func (r *Run) isReplaced() bool {
	stored, _ := r.client.records.Get(context.Background(), r.Name(), 0)
	laterTick := !r.tick.IsZero() && stored.Tick.After(r.tick)
	return laterTick || stored.Started.After(r.record.Started)
}
