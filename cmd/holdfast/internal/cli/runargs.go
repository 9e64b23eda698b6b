package cli

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
	"github.com/holdfast-go/holdfast/driver"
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
	c.RegisterFlagCompletionFunc("also", cobra.NoFileCompletions)
	c.RegisterFlagCompletionFunc("every", cobra.NoFileCompletions)
	c.RegisterFlagCompletionFunc("limit", cobra.NoFileCompletions)
	c.RegisterFlagCompletionFunc("permits", cobra.NoFileCompletions)
	return c
}

// completeRun completes file names for the command, but not for the lock name.
func completeRun(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(args) == 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return nil, cobra.ShellCompDirectiveDefault
}

// parse validates everything that does not need the store. The arguments are the
// operands from readRun: the lock name and, unless -c was given, the command.
func (r *runner) parse(c *cobra.Command, args []string) (err error) {
	if len(args) == 0 {
		return exit.Usagef("missing lock name and command; use %s NAME -- COMMAND", c.CommandPath())
	}
	r.name, r.argv = args[0], args[1:]
	if c.Flags().Changed("command") {
		if r.argv, err = shellCommand(r.flags.command); err != nil {
			return err
		}
	}
	if len(r.argv) == 0 {
		return exit.Usagef("missing command; use %s NAME -- COMMAND", c.CommandPath())
	}
	if err := driver.CheckName(r.name); err != nil {
		return &exit.Error{Code: exit.Usage, Err: err}
	}
	if err := r.flags.resolve(c); err != nil {
		return err
	}
	r.path, err = proc.LookPath(r.argv[0])
	switch {
	case err != nil && isStoreURL(r.argv[0]):
		return misplacedURL("command")
	case err != nil && hasPassword(r.argv[0]):
		return exit.Errorf(exit.Code(err), "command %s is not a program; use sh -c for shell syntax", quoteArg(r.argv[0]))
	}
	return err
}

// runsCommand reports whether the subcommand takes a command after the lock name.
func runsCommand(c *cobra.Command) bool { return c.Name() == "run" || c.Name() == "elect" }

// readRun reads the arguments of such a subcommand, which have one of these forms:
//
//	[flags] NAME [flags] -- COMMAND [ARG...]
//	[flags] -- -NAME -- COMMAND [ARG...]
//	[flags] NAME COMMAND [ARG...]
//	[flags] NAME [flags] -c STRING
//	[flags] -c STRING NAME
func (l *commandLine) readRun() error {
	if err := l.readFlags(); err != nil {
		return err
	}
	dashes := l.skipDashes()
	switch {
	case len(l.rest) == 0 && !l.has("command"):
		return nil
	case len(l.rest) == 0:
		return exit.Usagef("missing lock name; put one before -c")
	case l.has("command") && !dashes && isFlag(l.rest[0]):
		return errWordsAfterString
	case dashes && !l.has("command") && (len(l.rest) < 2 || !strings.HasPrefix(l.rest[0], "-") || l.rest[1] != "--"):
		return exit.Usagef("missing lock name; put one before --")
	case isStoreURL(l.rest[0]) && !(isResourceURL(l.rest[0]) && endsName(l.rest[1:])):
		return misplacedURL("lock name")
	}
	l.takeOperands(1)
	before := len(l.flags)
	if err := l.readFlags(); err != nil {
		return err
	}
	if l.has("command") || !l.skipDashes() {
		if err := l.checkWithoutDashes(l.flags[before:]); err != nil {
			return err
		}
	}
	l.takeOperands(len(l.rest))
	return nil
}

var errWordsAfterString = exit.Usagef("-c takes the whole command as one argument; quote the command and put -c last")

// checkWithoutDashes rejects a command without "--" before it if the line has another
// plausible meaning. In particular, if the lock name was omitted, the command would be
// taken for the name, and its arguments for flags and for the command.
func (l *commandLine) checkWithoutDashes(flagsAfterName []string) error {
	name, dashes := l.operands[0], slices.Index(l.rest, "--")
	switch {
	case len(l.rest) == 0 && !l.has("command") && slices.Contains(l.flags, "--help"):
		return nil
	case l.has("help"):
		return exit.Usagef("missing lock name or command; use %s NAME -- COMMAND", l.cmd.CommandPath())
	case l.has("command") && len(l.rest) > 0:
		return errWordsAfterString
	case l.has("command") && len(flagsAfterName) > 0 && isProgram(name):
		return exit.Usagef("%s could be the lock name or the command; use holdfast run NAME -- sh -c STRING", quoteArg(name))
	case len(l.rest) == 0:
		return nil
	case isStoreURL(l.rest[0]):
		return misplacedURL("command")
	case dashes > 0 && !isProgram(l.rest[0]) && !slices.ContainsFunc(l.rest[:dashes], isFlag):
		if l.has("also") {
			return exit.Usagef("unexpected %s before --; give each further lock name its own --also", quoteArg(l.rest[0]))
		}
		return exit.Usagef("expected one lock name before --, got %d words; quote a name that contains spaces", dashes+1)
	case isProgram(name) && filepath.Base(name) != filepath.Base(l.rest[0]):
		return exit.Usagef("%s could be the lock name or the command; use %s NAME -- COMMAND", quoteArg(name), l.cmd.CommandPath())
	case dashes > 0 || len(flagsAfterName) > 0:
		return exit.Usagef(`missing "--" before the command; if the command is %s, put -- before it`, quoteArg(l.rest[0]))
	}
	return nil
}

func isProgram(name string) bool {
	_, err := exec.LookPath(name)
	return err == nil
}

// endsName reports whether the words after a lock name start with "--" or a flag, and so
// not with a second name.
func endsName(words []string) bool { return len(words) > 0 && strings.HasPrefix(words[0], "-") }
