//go:build unix

package croncmd

import (
	"strings"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cronchild"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/ping"
)

// withPings returns an attempt's log that also reports to the job's monitor, in the background.
// The child does not report, because its wait for a slow monitor would hold up the next attempt.
func (cmd *command) withPings(s cron.Start, h ping.Handover, log func(output.Event)) func(output.Event) {
	var run *ping.Run
	return func(e output.Event) {
		log(e)
		switch {
		case e.Event == "started":
			run = s.Job.Ping.StartAs(h, func(text string) { log(output.Event{Event: "warning", Message: text}) })
		case e.Event == "finished" && run != nil:
			cmd.pings.Go(func() { run.End(pingResult(s, e)) })
		}
	}
}

func pingResult(s cron.Start, finished output.Event) ping.Result {
	result := ping.Result{
		Succeeded: finished.Outcome == holdfast.RunSucceeded,
		Retried:   !s.Manual && finished.Attempt < s.Job.Attempts(),
	}
	if finished.Code != nil {
		result.Code = *finished.Code
	}
	return result
}

// secretsEnv tells the child to mask the job's --ping in the output that it keeps.
func secretsEnv(job *crontab.Job) []string {
	if job.Ping == nil || !job.KeepOutput {
		return nil
	}
	return []string{cronchild.SecretsVariable + "=" + strings.Join(job.Ping.Secrets(), "\n")}
}
