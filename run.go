package holdfast

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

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
