package runcmd

import (
	"cmp"
	"os"
	"runtime"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cronchild"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/locker"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
	"github.com/holdfast-go/holdfast/driver"
)

// NewRun returns the subcommand run.
func NewRun(out *output.Printer) *cobra.Command {
	r := &runner{Locker: locker.New(out), onLost: "kill"}
	c := &cobra.Command{
		Use:        "run [flags] NAME -- COMMAND [ARG...]",
		Short:      "Run a command while holding a lock",
		SuggestFor: []string{"lock", "exec"}, // Otherwise cobra suggests unlock for "lock".
		Long:       runHelp,
		Example:    runExamples,
		Annotations: map[string]string{
			cmdline.Operands: cmdline.NameAndCommand,
			help.FlagGroups:  runFlagGroups,
			help.Notes:       runNotes,
			help.SeeAlso:     "stores kinds schedule attempts every signals lost-lock environment nesting events flock",
		},
		ValidArgsFunction: completeRun,
		RunE: func(c *cobra.Command, args []string) error {
			if r.Flags.FromCron() {
				out.Redirect(cronchild.Events())
				r.orphan.Load(out)
				r.StoreFlags.Private = true // for a job that needs no lock
			}
			if err := r.parse(c, args); err != nil {
				return exit.Wrap(err)
			}
			return exit.Wrap(r.run())
		},
	}
	r.StoreFlags.Register(c)
	r.RegisterWait(c)
	f := c.Flags()
	r.Flags.Register(f)
	f.Int64Var(&r.Flags.CronTick, cronchild.TickFlag, 0, "")
	f.DurationVar(&r.Flags.CronTTL, cronchild.TTLFlag, 0, "")
	f.StringVar(&r.Flags.CronSettle, cronchild.SettleFlag, "", "")
	f.Int64Var(&r.startBy, cronchild.StartByFlag, 0, "")
	f.StringVar(&r.output.label, cronchild.LabelFlag, "", "")
	f.BoolVar(&r.output.keep, cronchild.KeepOutputFlag, false, "")
	f.VisitAll(func(f *pflag.Flag) { f.Hidden = f.Usage == "" }) // Those without a text are for the cron daemon.
	// jobPing.parse validates --ping, because the error for a flag's value quotes that value.
	f.Var(cmdline.String(&r.ping.text, "URL"), "ping", "report the start and the outcome to a monitor such as Healthchecks")
	f.Var(&r.onLost, "on-lost", "action when the lock is lost")
	r.registerShared(f, "print only errors, and nothing if the lock is held")
	f.VarP(cmdline.String(&r.script, "STRING"), "command", "c", "run STRING with $SHELL, or /bin/sh, instead of COMMAND")
	c.RegisterFlagCompletionFunc("on-lost", cobra.FixedCompletions([]string{"kill", "warn"}, cobra.ShellCompDirectiveNoFileComp))
	shorthands := []string{"@hourly", "@daily", "@weekly", "@monthly", "@yearly"}
	c.RegisterFlagCompletionFunc("schedule", cobra.FixedCompletions(shorthands, cobra.ShellCompDirectiveNoFileComp))
	for _, name := range []string{"also", "every", "attempts", "skip-exit", "limit", "permits", "ping"} {
		c.RegisterFlagCompletionFunc(name, cobra.NoFileCompletions)
	}
	return c
}

// registerShared defines the last flags of both run and elect. --quiet and --json reach the printer
// through [cmdline.ScreenNames].
func (r *runner) registerShared(f *pflag.FlagSet, quietUsage string) {
	f.BoolVar(&r.signalCommand, "no-group-signals", false, "forward signals to the command alone, not to its process group")
	f.Bool("quiet", false, quietUsage)
	f.Bool("json", false, "print events to standard error, one JSON object per line")
}

// completeRun completes file names for the command, but not for the lock name.
func completeRun(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(args) == 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return nil, cobra.ShellCompDirectiveDefault
}

// parse validates everything that does not need the store. The arguments are the
// lock name and, unless -c was given, the command.
func (r *runner) parse(c *cobra.Command, args []string) (err error) {
	if len(args) == 0 {
		return exit.Usagef("missing lock name and command; use %s NAME -- COMMAND", c.CommandPath())
	}
	r.Name, r.argv = args[0], args[1:]
	if c.Flags().Changed("command") {
		if r.argv, err = shellCommand(r.script); err != nil {
			return err
		}
	}
	if len(r.argv) == 0 {
		return exit.Usagef("missing command; use %s NAME -- COMMAND", c.CommandPath())
	}
	if err := driver.CheckName(r.Name); err != nil {
		return &exit.Error{Code: exit.Usage, Err: err}
	}
	if err := r.ping.parse(c.Flags()); err != nil {
		return err
	}
	if err := r.Resolve(c); err != nil {
		return err
	}
	r.StoreFlags.Announce()
	for _, name := range []string{"fair", "ttl", "max-hold", "at-least", "on-lost", "kill-grace"} {
		if c.Flags().Changed(name) {
			r.lockFlags = append(r.lockFlags, "--"+name)
		}
	}
	r.Command = r.argv[0]
	if r.Flags.RunsOnce() {
		r.Program = locker.ProgramName(r.argv)
	}
	r.path, err = proc.LookPath(r.argv[0])
	switch {
	case err != nil && argtext.IsStoreURL(r.argv[0]):
		return cmdline.MisplacedURL("command")
	case err != nil && argtext.HasPassword(r.argv[0]):
		return exit.Errorf(exit.Code(err), "command %s is not a program; use sh -c for shell syntax", argtext.Quote(r.argv[0]))
	}
	return err
}

// shellCommand returns the arguments that run the value of -c. It selects the same
// shell as flock(1).
func shellCommand(text string) ([]string, error) {
	switch {
	case runtime.GOOS == "windows":
		return nil, exit.Usagef("-c is not supported on Windows; use holdfast run NAME -- cmd /C COMMAND")
	case strings.TrimSpace(text) == "":
		return nil, exit.Usagef("the command after -c is empty; is a variable unset?")
	}
	return []string{cmp.Or(os.Getenv("SHELL"), "/bin/sh"), "-c", text}, nil
}
