// Package cmdline reads the command line before cobra does, and explains the mistakes in it.
// It also has the types of flag values that several subcommands use.
package cmdline

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
)

// commandLine finds the subcommand and the words that are holdfast's own flags.
// Cobra would look for flags in every word before "--", including the arguments of
// the command to run. The values of the flags are left for cobra to parse.
type commandLine struct {
	cmd      *cobra.Command
	rest     []string // the words that have not been read
	flags    []string // the flags that have been read, with their values
	names    []string // the long names of those flags
	operands []string // the other words that have been read, except for subcommands
}

// Arrange returns args in a form that cobra cannot misread: the subcommand, its
// flags, "--" and its operands. It also reports whether errors should be JSON.
func Arrange(root *cobra.Command, args []string) (arranged []string, json bool, err error) {
	if len(args) > 0 && (args[0] == cobra.ShellCompRequestCmd || args[0] == cobra.ShellCompNoDescRequestCmd) {
		return args, false, nil
	}
	l := &commandLine{cmd: root, rest: args}
	err = l.read()
	path := strings.Fields(l.cmd.CommandPath())[1:]
	// After an error, some flags may be unread.
	unread := l.rest[:max(slices.Index(l.rest, "--"), 0)]
	if l.cmd != root && !runsCommand(l.cmd) && l.cmd.Annotations[Operands] != CommandOnly && !slices.Contains(l.rest, "--") {
		unread = l.rest
	}
	json = slices.Contains(l.flags, "--json") || slices.Contains(unread, "--json")
	return slices.Concat(path, l.flags, []string{"--"}, l.operands), json, err
}

func (l *commandLine) read() error {
	if err := l.readSubcommand(); err != nil {
		return err
	}
	if runsCommand(l.cmd) {
		return l.readRun()
	}
	for {
		if err := l.readFlags(); err != nil {
			return err
		}
		if l.skipDashes() || len(l.rest) == 0 || l.cmd.Annotations[Operands] == CommandOnly {
			l.takeOperands(len(l.rest))
			return nil
		}
		l.takeOperands(1)
	}
}

// readSubcommand selects l.cmd. Flags before its name count as if they followed it.
func (l *commandLine) readSubcommand() error {
	for l.cmd.HasSubCommands() {
		if err := l.readFlags(); err != nil {
			return err
		}
		if l.skipDashes(); len(l.rest) == 0 {
			if slices.ContainsFunc(l.names, func(name string) bool { return l.cmd.Flags().Lookup(name) == nil }) {
				return exit.Usagef("missing command; see %s --help", l.cmd.CommandPath())
			}
			return nil
		}
		i := slices.IndexFunc(l.cmd.Commands(), func(c *cobra.Command) bool { return c.Name() == l.rest[0] })
		if i < 0 {
			return unknownCommand(l.cmd, l.rest[0], l.rest[1:])
		}
		*l = commandLine{cmd: l.cmd.Commands()[i], rest: slices.Concat(l.flags, l.rest[1:])}
	}
	return nil
}

// readFlags reads up to the next operand or "--". It also stops after the value of
// -c, because any flags there may belong to a command that lacks its quotes.
func (l *commandLine) readFlags() error {
	for len(l.rest) > 0 && isFlag(l.rest[0]) && !l.has("command") {
		flags, hasValue := splitFlag(l.cmd, l.rest[0])
		if flags == nil {
			return l.unknownFlag()
		}
		n := 1
		if last := flags[len(flags)-1]; takesValue(last) && !hasValue {
			if n++; len(l.rest) < n {
				return exit.Usagef("%s needs a value; use --%s %s", flagName(last), last.Name, last.Value.Type())
			}
			if last.Name == "also" && strings.HasPrefix(l.rest[1], "-") { // as after an unset variable
				return exit.Usagef("--also needs a lock name; if the name starts with a hyphen, use --also=NAME")
			}
		}
		if flags[0].Name == "schedule" {
			if err := checkWholeSchedule(strings.TrimPrefix(l.rest[n-1], "--schedule=")); err != nil {
				return err
			}
		}
		for _, f := range flags {
			l.names = append(l.names, f.Name)
		}
		l.flags, l.rest = append(l.flags, l.rest[:n]...), l.rest[n:]
	}
	return nil
}

func (l *commandLine) has(flag string) bool { return slices.Contains(l.names, flag) }

func (l *commandLine) takeOperands(n int) {
	l.operands, l.rest = append(l.operands, l.rest[:n]...), l.rest[n:]
}

// skipDashes skips the next word if it is "--", and reports whether it was.
func (l *commandLine) skipDashes() bool {
	if len(l.rest) == 0 || l.rest[0] != "--" {
		return false
	}
	l.rest = l.rest[1:]
	return true
}

func isFlag(word string) bool { return len(word) > 1 && word[0] == '-' && word != "--" }

func takesValue(f *pflag.Flag) bool { return f.NoOptDefVal == "" }

// splitFlag returns the flags in a word such as --ttl=5s or -xw5, and whether the
// word includes the value of the last one. It returns nil if a flag is unknown.
func splitFlag(c *cobra.Command, word string) (flags []*pflag.Flag, hasValue bool) {
	word, _, hasValue = strings.Cut(word, "=")
	if name, ok := strings.CutPrefix(word, "--"); ok {
		if f := lookupFlag(c, (*pflag.FlagSet).Lookup, name); f != nil {
			flags = append(flags, f)
		}
		return flags, hasValue
	}
	for i := 1; i < len(word); i++ {
		f := lookupFlag(c, (*pflag.FlagSet).ShorthandLookup, word[i:i+1])
		if f == nil {
			return nil, false
		}
		flags = append(flags, f)
		if takesValue(f) && i+1 < len(word) {
			// Only a number may be attached, or -cleanup would run "leanup".
			if f.Name == "command" || !strings.Contains(".0123456789", word[i+1:i+2]) {
				return nil, false
			}
			return flags, true
		}
	}
	return flags, hasValue
}

// lookupFlag finds a flag of c or of one of its subcommands.
func lookupFlag(c *cobra.Command, lookup func(*pflag.FlagSet, string) *pflag.Flag, name string) *pflag.Flag {
	c.InitDefaultHelpFlag()
	c.InitDefaultVersionFlag()
	f := lookup(c.Flags(), name)
	for _, sub := range c.Commands() {
		f = cmp.Or(f, lookupFlag(sub, lookup, name))
	}
	return f
}
