//go:build unix

package croncmd

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cronchild"
)

// childArgs returns the arguments of the "holdfast run" that makes an attempt.
func (cmd *command) childArgs(s cron.Start) []string {
	job := s.Job
	args := []string{"run", "--json", "--no-wait", fmt.Sprintf("--%s=%d", cronchild.TickFlag, s.Tick.Time.Unix())}
	args = append(args, job.Args("max-hold", "kill-grace")...)
	if job.Schedule == nil && job.Run.MaxHold == 0 {
		// A server that an @reboot line leaves in the background blocks no lock and no tick, so it may stay.
		args = append(args, "--max-hold=5200w")
	}
	switch {
	case s.Manual:
		args = slices.Concat(args, []string{"--label=manual run"}, job.Args("finishes-on-stop"))
	case job.Schedule == nil:
		args = append(args, "--label=@reboot")
	default:
		args = slices.Concat(args, []string{"--schedule", job.Schedule.String()}, job.Args("finishes-on-stop"))
		if s.Tick.LocalZone {
			args = append(args, "--"+cronchild.LocalZoneFlag)
		}
	}
	if s.StartBy != 0 {
		args = append(args, fmt.Sprintf("--%s=%d", cronchild.StartByFlag, s.StartBy))
	}
	if s.Settles {
		args = append(args, "--"+cronchild.SettleFlag, job.Schedule.String())
	}
	if job.Unlocked() { // A private lock excludes nothing, and outlasts a suspend.
		args = append(args, "--store=memory:", "--"+cronchild.TTLFlag+"=720h")
	} else {
		args = append(args, job.Args("on-lost", "ttl")...)
		if job.Run.TTL == 0 {
			args = append(args, "--"+cronchild.TTLFlag+"="+job.TTL(s.Tick).String())
		}
		if !s.Manual && job.Attempts() > 1 {
			args = append(args, job.Args("attempts")...)
		}
	}
	if format := cronchild.LabelText; job.LabelOutput {
		if cmd.out.JSON {
			format = cronchild.LabelJSON
		}
		args = append(args, "--"+cronchild.LabelFlag+"="+format)
	}
	if job.KeepOutput {
		args = append(args, "--"+cronchild.KeepOutputFlag)
	}
	return slices.Concat(args, []string{job.Name, "--"}, job.Argv())
}

// jobEnv returns the variables that replace those of the daemon and of the child.
func jobEnv(s cron.Start) []string {
	env := slices.Clone(s.Job.Env)
	if s.Manual || s.Job.Schedule == nil {
		env = append(env, "HOLDFAST_TICK="+s.Tick.Time.Format(time.RFC3339))
	}
	if token := ""; s.Job.Unlocked() { // That of the private lock would mislead a fenced resource.
		if s.Token != 0 {
			token = strconv.FormatInt(s.Token, 10)
		}
		env = append(env, "HOLDFAST_TOKEN="+token, "HOLDFAST_TOKENS="+token)
	}
	return env
}
