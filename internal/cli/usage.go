package cli

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-go/holdfast/internal/cli/exit"
)

func rejectUnknownShell(_ *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	return exit.Usagef("unsupported shell %q; use bash, fish, powershell or zsh", args[0])
}

func rejectUnknownCommand(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	if similar := c.SuggestionsFor(args[0]); len(similar) > 0 {
		return exit.Usagef("unknown command %q; did you mean %q?", args[0], similar[0])
	}
	return exit.Usagef("unknown command %q; to run it under a lock, use holdfast run NAME -- %s", args[0], args[0])
}

// flagError converts an error from pflag into a usage error.
func flagError(c *cobra.Command, err error) error {
	var invalid *pflag.InvalidValueError
	var missing *pflag.ValueRequiredError
	var unknown *pflag.NotExistError
	switch {
	case errors.As(err, &invalid) && invalid.GetFlag().Value.Type() == "bool":
		return exit.Usagef("invalid --%s %q: expected true or false", invalid.GetFlag().Name, invalid.GetValue())
	case errors.As(err, &invalid) && invalid.GetFlag().Name == "wait" && errors.Is(err, errNotPositive):
		return exit.Usagef("invalid --wait %q: must be positive; use --no-wait to fail immediately", invalid.GetValue())
	case errors.As(err, &invalid):
		return exit.Usagef("invalid --%s %q: %w", invalid.GetFlag().Name, invalid.GetValue(), invalid.Unwrap())
	case errors.As(err, &missing):
		return exit.Usagef("--%s needs a value; use --%[1]s %s", missing.GetFlag().Name, missing.GetFlag().Value.Type())
	case errors.As(err, &unknown) && suggestFlag(c, unknown.GetSpecifiedName()) != "":
		return exit.Usagef("%w; did you mean --%s?", err, suggestFlag(c, unknown.GetSpecifiedName()))
	case errors.As(err, &unknown) && c.Name() == "run":
		return exit.Usagef("%w; if it belongs to the command, put it after --", err)
	case errors.As(err, &unknown) && (c.Name() == "show" || c.Name() == "unlock"):
		return exit.Usagef("%w; if it is a lock name, put it after --", err)
	}
	return exit.Usagef("%w; see %s --help", err, c.CommandPath())
}

// suggestFlag returns the flag that differs from name only in case, hyphens or
// underscores, or "" if there is none.
func suggestFlag(c *cobra.Command, name string) (similar string) {
	normalize := func(s string) string { return strings.ReplaceAll(strings.ToLower(s), "-", "") }
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if normalize(f.Name) == normalize(strings.ReplaceAll(name, "_", "-")) {
			similar = f.Name
		}
	})
	return similar
}
