// Package orphan lets the child of a killed "holdfast cron" make the daemon's reports. The job goes on
// under the child's lock. Without these reports, a manual or overlapping run would count as interrupted
// although it succeeds, and no monitor would hear of its end.
package orphan

import (
	"context"
	"encoding/json"
	"os"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/ping"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/jobrequest"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
	"github.com/holdfast-go/holdfast/internal/task"
)

const variable = "HOLDFAST_CRON_REPORTS"

// Reports says what the daemon reports about a run.
type Reports struct {
	Daemon  int // its pid
	Job     string
	Run     holdfast.RunInfo // as before the start; zero unless the job's state has such runs
	Locked  bool             // the child holds the job's lock, whose token identifies the run
	Request string           // the ID, if the run was requested
	Ping    ping.Handover
}

// Env returns the variable that passes r to the child.
func (r Reports) Env() string {
	text, _ := json.Marshal(r) // It has no value that could fail.
	return variable + "=" + string(text)
}

// A Reporter makes the reports once the daemon is gone. The zero value makes none.
type Reporter struct {
	Reports
	out   *output.Printer
	store *connect.Store // nil until the first report

	stopBeats func() // nil until the job has started
	end       holdfast.RunInfo
}

// Load takes the reports out of the environment, where the job must not find the URL of --ping.
func (r *Reporter) Load(out *output.Printer) {
	_ = json.Unmarshal([]byte(os.Getenv(variable)), &r.Reports) // Without it, there are none.
	os.Unsetenv(variable)
	r.out = out
}

func (r *Reporter) orphaned() bool { return os.Getppid() != r.Daemon }

// Start is called when the job has started under the lease with that token. The caller must call Close.
func (r *Reporter) Start(token int64) {
	if r.Daemon == 0 {
		return
	}
	if r.Locked {
		r.Run.Token, r.Run.Started = token, time.Now()
	}
	r.stopBeats = task.Start(context.Background(), func(ctx context.Context) {
		for ; ctx.Err() == nil; backoff.Sleep(ctx, jobrequest.BeatInterval) {
			if r.orphaned() {
				_ = r.report(ctx, r.Run, 0) // The next beat tries again.
			}
		}
	})
}

// Finish is called with the event that tells the daemon of the job's end.
func (r *Reporter) Finish(e output.Event) {
	r.end = r.Run
	r.end.Outcome, r.end.Details, r.end.Output, r.end.Took = e.Outcome, e.Message, e.Output, time.Since(r.Run.Started)
}

// Close reports the end of a run that exits with code. It waits for the store until ctx is done.
func (r *Reporter) Close(ctx context.Context, code int, retried bool) {
	if r.stopBeats == nil {
		return
	}
	r.stopBeats()
	if !r.orphaned() {
		return
	}
	result := ping.Result{Succeeded: r.end.Outcome == holdfast.RunSucceeded, Code: code, Retried: retried}
	r.Ping.End(result, func(text string) { r.out.Warnf("%s", text) })

	err := jobrequest.Retry(ctx, func(ctx context.Context) error { return r.report(ctx, r.end, code) })
	if err != nil {
		r.out.Warnf("the outcome of this run may not be on record: %v", err)
	}
	if r.store != nil {
		r.store.Close()
	}
}

// report has a client of its own, because the child of a job with --overlap locks only in its memory.
func (r *Reporter) report(ctx context.Context, run holdfast.RunInfo, code int) (err error) {
	// The other replicas run --on-failure for an overlapping run only if it falls silent.
	needsAlert := run.Overlapping && timeline.IsFailure(run)
	if run.Attempt == 0 || needsAlert {
		return nil
	}
	if r.store == nil {
		quiet := holdfast.Options{Observer: func(context.Context, holdfast.Event) {}}
		r.store, err = connect.Open(ctx, &connect.Flags{Given: os.Getenv("HOLDFAST_STORE")}, r.out, quiet)
		if err != nil {
			return err
		}
	}
	if err := admin.Of(r.store.Client).Job(r.Job).Report(ctx, run); err != nil || r.Request == "" {
		return err
	}
	progress := jobrequest.Progress{State: jobrequest.State(run.Outcome), Code: code, Took: run.Took, Details: run.Details, Output: run.Output}
	return jobrequest.Continue(ctx, r.store.Client, r.Job, r.Request, progress)
}
