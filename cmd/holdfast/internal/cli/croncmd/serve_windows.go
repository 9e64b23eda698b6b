package croncmd

import "github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"

func (*command) serve() error {
	return exit.Usagef("holdfast cron does not run on Windows; let the Task Scheduler start holdfast run --schedule")
}

func (cmd *command) runNow() error { return cmd.serve() }
