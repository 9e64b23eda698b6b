//go:build unix

package croncmd

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
)

// runRebootLines runs each @reboot line once, and returns when all have ended. It sends all children
// SIGTERM once ctx is done, so they must not include the scheduled jobs.
func (cs *children) runRebootLines(ctx context.Context, config cron.Config) {
	defer context.AfterFunc(ctx, func() { cs.signal(syscall.SIGTERM) })()
	tick := rebootTick()
	var runs sync.WaitGroup
	for _, job := range cs.reboot {
		runs.Go(func() {
			result := cs.attempt(cron.Start{Job: job, Tick: tick}, func(int64) {})
			cancelled := result.Attempt == 0 && ctx.Err() != nil
			if result.Outcome == holdfast.RunSucceeded || cancelled || config.OnFailure == nil {
				return
			}
			config.OnFailure(job.Name, holdfast.RunInfo{
				Tick: tick.Time, Attempt: result.Attempt, Host: config.Host,
				Outcome: cmp.Or(result.Outcome, holdfast.RunFailed), Details: cmp.Or(result.Details, result.Reason), Output: result.Output,
			})
		})
	}
	runs.Wait()
}

// warnAboutNewRebootLines names the lines of a reloaded file that have not run.
func (cmd *command) warnAboutNewRebootLines(file *crontab.File) {
	for _, job := range file.Reboot {
		if !slices.ContainsFunc(cmd.reboot, func(known *crontab.Job) bool { return known.Name == job.Name }) {
			cmd.log(output.Event{Event: "warning", Name: job.Name, Message: "this line has @reboot, so it runs only once the daemon is restarted"})
		}
	}
}

// rebootTick stands in for the tick that an @reboot line lacks.
func rebootTick() holdfast.Tick { return holdfast.Tick{Time: time.Now().Truncate(time.Second)} }
