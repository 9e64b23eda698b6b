// Package croncmd implements "holdfast cron". Package [crontab] reads its file, and package cron
// decides when to start a job.
//
// In the JSON log, the tick of a line with @reboot is the daemon's start. An output event goes to
// the same stream as the job's line, and a long line is split to fit 4 KiB.
//
// The command of --on-failure inherits the daemon's environment, and never delays a job.
package croncmd

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab/lint"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/storeurl"
)

const hookShell = "/bin/sh"

type command struct {
	out        *output.Printer
	storeFlags connect.Flags
	config     crontab.Config
	path       string
	version    string
	check      bool
	listen     string
	maxJobs    int
	watch      bool
	onFailure  string
	manual     string         // the value of --run
	metrics    *metrics       // nil without --listen
	reboot     []*crontab.Job // the @reboot lines with which the daemon has started
	pings      sync.WaitGroup // the reports of --ping that are under way
}

// NewCron returns the subcommand cron.
func NewCron(out *output.Printer) *cobra.Command {
	cmd := &command{out: out, storeFlags: connect.Flags{ForMachines: true}}
	c := &cobra.Command{
		Use:     "cron [flags] GROUP FILE",
		Short:   "Run a crontab, each job on one of several replicas",
		Long:    cronHelp,
		Example: cronExamples,
		Annotations: map[string]string{
			cmdline.Operands: cmdline.GroupName,
			help.FlagGroups:  cronFlagGroups,
			help.Notes:       cronNotes,
			help.SeeAlso:     "stores crontab attempts",
		},
		DisableFlagsInUseLine: true,
		RunE:                  func(c *cobra.Command, args []string) error { return exit.Wrap(cmd.run(c, args)) },
	}
	cmd.storeFlags.Register(c)
	f := c.Flags()
	cmd.config.Defaults.CatchUp = 5 * time.Minute
	cmd.config.Defaults.Register(f)
	f.BoolVar(&cmd.check, "check", false, "print each job's name, next ticks and flags, and exit")
	f.Var(cmdline.String(&cmd.manual, "NAME"), "run", "run this job here and now, and exit with its code")
	f.BoolVar(&cmd.watch, "watch", false, "reload FILE when it changes")
	f.Var(cmdline.String(&cmd.onFailure, "COMMAND"), "on-failure", "run COMMAND when a tick has finally failed, is overdue or was missed")
	f.Var(cmdline.Count(&cmd.maxJobs, 10000, "N"), "max-jobs", "run at most N jobs at once on this replica (default unlimited)")
	f.Var(cmdline.String(&cmd.listen, "HOST:PORT"), "listen", "serve /healthz, /readyz and /metrics at this address")
	f.Bool("quiet", false, "log only problems")
	f.Bool("json", false, "print one JSON object per line")
	return c
}

func (cmd *command) run(c *cobra.Command, args []string) error {
	if len(args) != 2 {
		return exit.Usagef("expected a name for the group of replicas and a crontab; use holdfast cron GROUP FILE")
	}
	cmd.config.Group, cmd.path = args[0], args[1]
	cmd.version = c.Root().Version
	storeErr := cmd.storeFlags.Resolve(c) // --check needs no store.
	cmd.config.Defaults.Run.RaiseDefaultTTL(cmd.storeFlags.URL())
	if err := cmp.Or(crontab.CheckName("the group", args[0]), cmd.config.Defaults.Check()); err != nil {
		return &exit.Error{Code: exit.Usage, Err: err}
	}
	for _, name := range []string{"run", "on-failure"} {
		if f := c.Flags().Lookup(name); f.Changed && argtext.IsBlank(f.Value.String()) {
			return exit.Usagef("--%s is empty; is a variable unset?", name)
		}
	}
	if cmd.onFailure != "" && runtime.GOOS != "windows" {
		for _, finding := range lint.New(os.LookupEnv).Command(hookShell, cmd.onFailure, -1) {
			cmd.out.WarnOnce("--on-failure: " + finding)
		}
	}
	switch {
	case cmd.check && cmd.manual != "":
		return exit.Usagef("--check and --run cannot be used together")
	case cmd.check:
		return cmd.printJobs()
	case storeErr != nil:
		return storeErr
	}
	cmd.config.Store = cmd.storeFlags.URL()
	defer cmd.pings.Wait()
	switch info := storeurl.Lookup(cmd.config.Store); {
	case info.Quorum:
		return exit.Usagef("a redlock:// store cannot record the ticks of jobs; use another store")
	case info.InProcess:
		return exit.Usagef("the memory: store is not shared with the processes of the jobs; use --store sqlite: instead")
	case c.Flags().Changed("listen") && cmd.listen == "":
		return exit.Usagef("--listen is empty; is a variable unset?")
	case cmd.manual != "":
		return cmd.runNow()
	}
	return cmd.serve()
}

// load takes the result of [crontab.Read] and prints its problems. With an error, the file has the valid jobs.
func (cmd *command) load(content string, err error) (*crontab.File, error) {
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		err = pathErr.Err
	}
	if err != nil {
		return new(crontab.File), exit.Usagef("cannot read the crontab %s: %w", argtext.QuoteValue(cmd.path), err)
	}
	file := crontab.Parse(content, cmd.config)
	for _, p := range file.Problems {
		e := output.Event{Event: "error", Line: p.Line, Message: fmt.Sprintf("%s:%d: %s", cmd.path, p.Line, p.Text)}
		if p.Warning {
			e.Event, e.Message = "warning", fmt.Sprintf("%s:%d: warning: %s", cmd.path, p.Line, p.Text)
		}
		if cmd.out.Emit(e); !cmd.out.JSON {
			cmd.out.Printf(e.Event, "%s", e.Message)
		}
	}
	if !file.Valid() {
		return file, exit.Silent(exit.Usage)
	}
	if len(file.Jobs)+len(file.Reboot) == 0 {
		cmd.out.Printf("warning", "%s has no jobs", cmd.path)
	}
	return file, nil
}

// printJobs implements --check.
func (cmd *command) printJobs() error {
	file, err := cmd.load(crontab.Read(cmd.path))
	var plans []output.Plan
	for _, job := range slices.Concat(file.Reboot, file.Jobs) {
		plan := output.Plan{Name: job.Name, Line: job.Line, Schedule: "@reboot", NextTicks: []time.Time{}, Flags: append([]string{}, job.Flags()...)}
		if job.Schedule != nil {
			first := job.Schedule.Next(time.Now())
			second := job.Schedule.Next(first)
			plan.Schedule, plan.NextTicks = job.Schedule.String(), []time.Time{first, second, job.Schedule.Next(second)}
		}
		plans = append(plans, plan)
	}
	return cmp.Or(output.WritePlans(plans, cmd.out.JSON), err)
}
