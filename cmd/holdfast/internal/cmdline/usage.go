package cmdline

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

// unknownCommand returns the error for a word that is not a subcommand of c.
func unknownCommand(c *cobra.Command, word string, args []string) error {
	similar := c.SuggestionsFor(word)
	// Every short lock name is similar to "ls".
	isName := len(args) > 0 && !isFlag(args[0]) && len(word) <= 2 || len(args) > 1 && args[0] == "--" && !isFlag(args[1])
	switch {
	case c.Name() == "completion":
		return exit.Usagef("unsupported shell %s; use bash, fish, powershell or zsh", argtext.Quote(word))
	case c.Name() == "latch":
		return exit.Usagef("unknown command %s; use holdfast latch set, down or wait", argtext.Quote(word))
	case argtext.IsStoreURL(word):
		return MisplacedURL("command")
	case len(similar) > 0 && !isName:
		return exit.Usagef("unknown command %s; did you mean %q?", argtext.Quote(word), similar[0])
	}
	return exit.Usagef("unknown command %s; to run a command under a lock, use holdfast run NAME -- COMMAND", argtext.Quote(word))
}

// unknownFlag returns the error for the next word, which is not a flag of l.cmd.
func (l *commandLine) unknownFlag() error {
	word, _, _ := strings.Cut(l.rest[0], "=")
	if similar := suggestFlag(l.cmd, word); similar != "" {
		return exit.Usagef("unknown flag: %s; did you mean --%s?", word, similar)
	}
	if !strings.HasPrefix(word, "--") {
		word = unknownLetter(l.cmd, word)
	}
	word = argtext.Shorten(word)
	run, named := l.cmd.Name() == "run", len(l.operands) > 0
	switch {
	case run && !named && len(l.rest) > 1 && l.rest[1] == "--":
		return exit.Usagef("unknown flag: %s; if it starts the lock name, put -- before the name%s", word, l.dashedNameExample())
	case run && unsupportedFlockFlag(word) != "" && (word == l.rest[0] || len(l.rest[0]) <= len("-snw")):
		return exit.Usagef("flock's %s is not supported%s", word, unsupportedFlockFlag(word))
	case run && named:
		return exit.Usagef("unknown flag: %s; if it belongs to the command, use holdfast run NAME -- COMMAND", word)
	case l.cmd.Name() == "unlock" && (word == "--force" || word == "-f"):
		return exit.Usagef("unknown flag: %s; use --yes to skip the confirmation, or --now to free the lock immediately", word)
	case !named && (l.cmd.Name() == "show" || l.cmd.Name() == "unlock"):
		return exit.Usagef("unknown flag: %s; if it is a lock name, put it after --", word)
	}
	return exit.Usagef("unknown flag: %s; see %s --help", word, l.cmd.CommandPath())
}

// unknownLetter returns the first invalid flag in a group of short flags. The rest
// of the word may be a value, as in -pPASSWORD.
func unknownLetter(c *cobra.Command, word string) string {
	for _, letter := range word[1:] {
		short := "-" + string(letter)
		switch flags, _ := splitFlag(c, short); {
		case flags == nil:
			return short
		case takesValue(flags[0]):
			return short + "…"
		}
	}
	return word
}

// dashedNameExample returns the corrected command line for a name that starts with
// a hyphen, unless the line has flags or arguments, which may be secret.
func (l *commandLine) dashedNameExample() string {
	if len(l.flags) > 0 || len(l.rest) != 3 || slices.ContainsFunc(l.rest, needsQuotes().MatchString) {
		return ""
	}
	return ": holdfast run -- " + strings.Join(l.rest, " ")
}

var needsQuotes = lazyregexp.New(`^$|[^\w./-]`)

// suggestFlag returns the long flag that differs from word only in case, hyphens or
// underscores, or "" if there is none.
func suggestFlag(c *cobra.Command, word string) string {
	normalize := strings.NewReplacer("-", "", "_", "").Replace
	f := lookupFlag(c, func(flags *pflag.FlagSet, name string) *pflag.Flag {
		similar := flags.Lookup(name) // It may be an alias.
		flags.VisitAll(func(f *pflag.Flag) {
			if normalize(f.Name) == normalize(name) {
				similar = f
			}
		})
		return similar
	}, strings.ToLower(strings.TrimLeft(word, "-")))
	if f == nil {
		return ""
	}
	return f.Name
}

// checkWholeSchedule rejects the first word of a schedule that the shell has split. The other
// words, or the files that their stars matched, would be taken for the name and the command.
func checkWholeSchedule(spec string) error {
	if words := strings.Fields(spec); len(words) != 1 || words[0][0] == '@' {
		return nil
	}
	if _, err := duration.Parse(spec); err == nil && strings.Trim(spec, "0123456789") != "" {
		return exit.Usagef("invalid --schedule %s: expected a cron expression, not a period; use --every for a period", argtext.QuoteValue(spec))
	}
	return exit.Usagef("--schedule got only the word %s; put the whole cron expression in quotes, as in --schedule '0 * * * *'", argtext.QuoteValue(spec))
}

// flagName names both forms of a flag, because pflag does not report which was used.
func flagName(f *pflag.Flag) string {
	if f.Shorthand != "" {
		return "-" + f.Shorthand + "/--" + f.Name
	}
	return "--" + f.Name
}

// FlagError converts an error from pflag, which repeats the input, into a usage error.
func FlagError(c *cobra.Command, err error) error {
	invalid, ok := errors.AsType[*pflag.InvalidValueError](err)
	if !ok { // Arrange reports the other kinds of error first.
		return exit.Usagef("invalid flags; see %s --help", c.CommandPath())
	}
	name, value := flagName(invalid.GetFlag()), argtext.QuoteValue(invalid.GetValue())
	if invalid.GetFlag().Value.Type() == "bool" {
		return exit.Usagef("invalid %s %s: expected true or false", name, value)
	}
	return exit.Usagef("invalid %s %s: %w", name, value, invalid.Unwrap())
}

// Run returns the RunE of a subcommand. It gives each error of run an exit code.
func Run(run func(*cobra.Command, []string) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error { return exit.Wrap(run(c, args)) }
}

// RejectArgs is like cobra.NoArgs, but does not repeat the argument.
func RejectArgs(c *cobra.Command, args []string) error {
	if len(args) > 0 {
		return exit.Usagef("%s takes no arguments", c.CommandPath())
	}
	return nil
}

// unsupportedFlockFlag returns the end of the error message for a flag of flock(1)
// that has no equivalent, or "" for any other flag.
func unsupportedFlockFlag(flag string) string {
	switch flag {
	case "-e":
		return "; use -x"
	case "-u", "--unlock":
		return "; use holdfast unlock NAME to revoke a lock"
	case "-o", "--close":
		return ": the run waits for its background processes; remove it, and start a daemon with setsid"
	case "-F", "--no-fork":
		return ": holdfast must keep running to renew the lock; remove it"
	case "--verbose":
		return "; use --json to print events"
	}
	return ""
}
