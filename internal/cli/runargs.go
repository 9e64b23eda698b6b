package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/cli/exit"
	"github.com/holdfast-go/holdfast/internal/cli/output"
	"github.com/holdfast-go/holdfast/internal/cli/proc"
)

func newRunCmd(out *output.Printer) *cobra.Command {
	r := &runner{out: out}
	c := &cobra.Command{
		Use:                   "run [flags] NAME -- COMMAND [ARG...]",
		Short:                 "Run a command while holding a lock",
		SuggestFor:            []string{"lock", "exec"}, // Otherwise cobra suggests unlock for "lock".
		Long:                  runHelp,
		Example:               runExamples,
		DisableFlagsInUseLine: true,
		ValidArgsFunction:     completeRun,
		RunE: func(c *cobra.Command, args []string) error {
			if err := r.parse(c, args); err != nil {
				return exit.Wrap(err)
			}
			return exit.Wrap(r.run())
		},
	}
	r.flags.register(c)
	c.RegisterFlagCompletionFunc("on-lost", cobra.FixedCompletions([]string{"kill", "warn"}, cobra.ShellCompDirectiveNoFileComp))
	return c
}

// completeRun completes file names for the command, but not for the lock name.
func completeRun(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(args) == 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return nil, cobra.ShellCompDirectiveDefault
}

// parse validates everything that does not need the store.
func (r *runner) parse(c *cobra.Command, args []string) error {
	r.out.Quiet, r.out.JSON = r.flags.quiet, r.flags.json
	if err := r.splitArgs(args, c.ArgsLenAtDash()); err != nil {
		return err
	}
	if err := driver.CheckName(r.name); err != nil {
		return &exit.Error{Code: exit.Usage, Err: err}
	}
	if err := r.flags.resolve(c); err != nil {
		return err
	}
	var err error
	r.path, err = proc.LookPath(r.argv[0])
	return err
}

// splitArgs separates the lock name from the command; names is the number of
// arguments before "--", or -1 without "--". A lock name that looks like a flag
// needs its own separator: run -- -name -- command.
func (r *runner) splitArgs(args []string, names int) error {
	if names == 0 && len(args) > 1 && strings.HasPrefix(args[0], "-") && args[1] == "--" {
		args, names = slices.Delete(slices.Clone(args), 1, 2), 1
	}
	switch {
	case len(args) == 0:
		return exit.Usagef("missing lock name and command; use holdfast run NAME -- COMMAND")
	case names < 0 && len(args) == 1:
		return exit.Usagef("missing command; use holdfast run %s -- COMMAND", args[0])
	case names < 0:
		return exit.Usagef(`missing "--" before the command; use holdfast run %s -- %s`, args[0], strings.Join(args[1:], " "))
	case names == 0:
		return exit.Usagef("missing lock name; use holdfast run NAME -- %s", strings.Join(args, " "))
	case names > 1:
		return exit.Usagef("expected one lock name before --, got %d; nest runs to hold several locks", names)
	case len(args) == 1:
		return exit.Usagef("missing command; use holdfast run %s -- COMMAND", args[0])
	}
	r.name, r.argv = args[0], args[1:]
	return nil
}
