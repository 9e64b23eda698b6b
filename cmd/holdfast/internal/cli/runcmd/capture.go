package runcmd

import (
	"context"
	"os"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/joboutput"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
)

// How long a blocked log may delay the exit, once the outcome is recorded and the lock is released.
const (
	logTimeout        = 30 * time.Second
	stoppedLogTimeout = time.Second // for a job that was told to stop
)

// jobOutput is what becomes of the output of a cron job.
type jobOutput struct {
	label   string
	keep    bool
	capture *joboutput.Capture // nil if the job inherits the descriptors
}

// startCapture gives the job pipes if a flag needs them. Unless it fails, call closeCapture.
func (r *runner) startCapture() (err error) {
	if o := &r.output; o.label != "" || o.keep {
		label := joboutput.Label{Format: o.label, Name: r.Name, Tick: r.Flags.Tick.Time}
		if label.Tick.IsZero() && r.Flags.CronTick != 0 {
			label.Tick = time.Unix(r.Flags.CronTick, 0)
		}
		o.capture, err = joboutput.Start(label, os.Stdout, os.Stderr)
	}
	return err
}

// emitFinished tells the daemon how a job ended, after the job's last lines.
func (r *runner) emitFinished(j *job, spec proc.Spec, outcome holdfast.Outcome, details string) {
	e := output.Event{Event: "finished", Outcome: outcome, Code: &j.code, Message: details}
	if c := r.output.capture; c != nil {
		if c.Drain(); r.output.keep && outcome != holdfast.RunSucceeded {
			// This process also has secrets that the job does not get.
			e.Output = c.Tail(append(os.Environ(), spec.Env...), spec.Args)
		}
	}
	r.Out.Emit(e)
	r.orphan.Finish(e)
}

// closeCapture comes after the exit of the watchdog, which also has the pipes.
func (r *runner) closeCapture() {
	if r.output.capture == nil {
		return
	}
	timeout := logTimeout
	if j := r.job; j != nil && (j.stopping || j.terminated) {
		timeout = stoppedLogTimeout
	}
	ctx, stop := proc.CancelOnSignal(r.sigs)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	switch err := r.output.capture.Close(ctx); {
	case err == nil:
	case err == ctx.Err():
		r.Out.Warnf("the end of the job's output is lost, because the log is blocked")
	default:
		r.Out.Warnf("the processes that the job left behind can no longer print: %v", err)
	}
}
