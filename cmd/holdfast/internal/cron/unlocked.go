package cron

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/locker"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

// This file has the runs whose outcome is not in the record of the ticks.

type clockFunc func() time.Time

func (c clockFunc) Now() time.Time { return c() }

// tooLate reports whether a tick with --overlap is nearer to the next one than to its own time. A
// dispatcher that looks at the clock might then do the next tick's work.
func (f *follower) tooLate() bool {
	return f.job().Overlap && f.Now().After(f.deadline())
}

// deadline returns when the replicas give the tick up, unless the next one comes first.
func (f *follower) deadline() time.Time {
	if f.job().Overlap {
		return f.tick.Time.Add(max(f.gap()/2, 2*maxSpread))
	}
	return f.tick.Next
}

// overlap claims the tick in its record, as any other attempt would, but unlocks once the job runs.
func (f *follower) overlap(s Start, started func()) (Result, holdfast.RunInfo) {
	c, err := f.Client()
	if err != nil {
		return Result{Reason: unreachable}, holdfast.RunInfo{}
	}
	options := &holdfast.OnceOptions{Clock: clockFunc(f.Now), Setup: holdfast.MaxPeriod, Program: locker.ProgramName(s.Job.Argv())}
	claim, err := c.OnceAt(f.name, f.tick, options).TryStart(record.ForDaemon(context.WithoutCancel(f.daemonCtx)))
	if err != nil {
		return Result{Reason: err.Error(), Broken: lockerr.IsPermanentRefusal(err)}, holdfast.RunInfo{}
	}
	s.Token = claim.Token()
	r, run := f.track(f.daemonCtx, s, func() {
		started()
		f.tasks.Go(func() {
			_ = admin.Overlap(claim) // Without that record, the tick is reported as interrupted.
			run := f.newRun(s, s.Token)
			run.Outcome = holdfast.RunStarted
			f.noteOwnRun(run)
		})
	})
	if r.Attempt == 0 {
		_ = claim.Undo() // likewise
		_ = claim.Unlock()
	}
	return r, run
}

// track makes an attempt, and reports its progress and its end to the job's state. Only a manual
// run waits for that.
func (d *Daemon) track(ctx context.Context, s Start, started func()) (Result, holdfast.RunInfo) {
	var run holdfast.RunInfo
	var reports sync.WaitGroup
	ended := make(chan struct{})
	s.Run = d.newRun(s, s.Token)
	r := d.Attempt(s, func(token int64) {
		started()
		run = d.newRun(s, token)
		if token == 0 { // Its start identifies such a run, also in the reports of package orphan.
			run = s.Run
		}
		progress := run
		reports.Go(func() {
			for tick := time.Tick(admin.JobReportInterval); ; {
				_ = d.store.Write(ctx, s.Job.Name, statePatience, func(ctx context.Context, j *admin.Job) error { return j.Report(ctx, progress) })
				select {
				case <-tick:
				case <-ended:
					return
				}
			}
		})
	})
	close(ended)
	if r.Attempt == 0 {
		return r, run
	}
	run = r.complete(run)
	report := func() error {
		reports.Wait()
		return d.store.Report(ctx, s.Job.Name, run)
	}
	if !s.Manual {
		d.tasks.Go(func() { _ = report() })
	} else if err := report(); err != nil {
		d.Log(output.Event{Event: "warning", Name: s.Job.Name, Message: "the outcome of this run may not be on record: " + err.Error()})
	}
	return r, run
}

// newRun describes a run that has just started.
func (d *Daemon) newRun(s Start, token int64) holdfast.RunInfo {
	run := holdfast.RunInfo{Token: token, Attempt: 1, Host: d.Host, Started: time.Now(), Outcome: holdfast.RunInProgress, Manual: s.Manual}
	if !s.Manual {
		run.Tick, run.Overlapping = s.Tick.Time, s.Job.Overlap
	}
	return run
}

// complete returns the run with this result.
func (r Result) complete(run holdfast.RunInfo) holdfast.RunInfo {
	run.Attempt, run.Outcome, run.Details, run.Output, run.Took = r.Attempt, r.Outcome, r.Details, r.Output, r.Took
	return run
}
