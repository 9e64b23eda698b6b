package cmdline

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/storeurl"
)

// Operands is the key of a subcommand's annotation that says what its operands are. A
// subcommand without it has no operand that is a name.
const Operands = "operands"

// Values of the annotation [Operands].
const (
	LockName       = "lock name"
	LatchName      = "latch name"
	GroupName      = "group name"
	Pattern        = "pattern"
	NameAndCommand = "lock name and command"
	CommandOnly    = "command"
)

// runsCommand reports whether the subcommand takes a command after the lock name.
func runsCommand(c *cobra.Command) bool { return c.Annotations[Operands] == NameAndCommand }

// ScreenNames checks the lock names or pattern of any subcommand for text that the
// library accepts, but that the user probably did not intend. It may print warnings, so it
// first applies --quiet and --json to out.
func ScreenNames(c *cobra.Command, args []string, out *output.Printer) error {
	what := c.Annotations[Operands]
	if runsCommand(c) {
		what = LockName
	}
	if what == CommandOnly && len(args) > 0 && argtext.IsStoreURL(args[0]) {
		return MisplacedURL(what)
	}
	if what == "" || what == CommandOnly || len(args) == 0 {
		return nil
	}
	out.Quiet, _ = c.Flags().GetBool("quiet")
	out.JSON, _ = c.Flags().GetBool("json")
	names := []string{args[0]}
	if also := c.Flags().Lookup("also"); also != nil {
		names = append(names, also.Value.(pflag.SliceValue).GetSlice()...)
	}
	if !runsCommand(c) && slices.ContainsFunc(args[1:], argtext.IsStoreURL) {
		return MisplacedURL(what)
	}
	for _, name := range names {
		if err := screenName(c, what, name, out); err != nil {
			return err
		}
	}
	return nil
}

func screenName(c *cobra.Command, what, name string, out *output.Printer) error {
	if argtext.IsStoreURL(name) && !isResourceURL(name) {
		return MisplacedURL(what)
	}
	if argtext.IsHandle(name) {
		return exit.Usagef("expected a %s, got a handle; pass it to holdfast renew or holdfast release", what)
	}
	if argtext.HasHandle(name) {
		out.Abbreviate(name, argtext.Shorten(name))
	}
	valid := driver.CheckName(name) == nil
	if argtext.HasPassword(name) {
		if !valid { // The error from CheckName quotes a part of the name.
			return exit.Usagef("the %s is invalid and appears to contain a password; choose another", what)
		}
		out.Abbreviate(name, argtext.Shorten(name))
		if runsCommand(c) {
			out.Warnf(passwordInName)
		}
	}
	if text := describeSlip(what, name); text != "" && (valid || what == Pattern) { // The subcommand reports an invalid name.
		out.Warnf("%s", text)
	}
	return nil
}

const passwordInName = "the lock name appears to contain a password, which holdfast ls will show; choose another name"

// NameWarning returns what "holdfast run" has against a valid lock name, or "". It reveals no secret.
func NameWarning(name string) string {
	switch {
	case argtext.HasPassword(name):
		return passwordInName
	case argtext.HasHandle(name):
		return "the lock name contains a handle, which holdfast ls will show; choose another name"
	case isPlain(name): // The agent asks for each call, and the other checks would take 7% of its time.
		return ""
	case argtext.IsStoreURL(name) && !isResourceURL(name):
		return fmt.Sprintf(urlAsName, LockName)
	}
	return describeSlip(LockName, name)
}

// isPlain reports whether name lacks the characters that a slip or a store URL needs. "sqlite:" is a URL.
func isPlain(name string) bool {
	const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.:"
	return strings.Trim(name, plain) == "" && !strings.HasSuffix(name, ":")
}

const urlAsName = "the URL is used as a %s; use --store URL to select the store"

// describeSlip says why name probably selects another lock than was meant, or returns "".
func describeSlip(what, name string) string {
	first, _ := utf8.DecodeRuneInString(name)
	last, _ := utf8.DecodeLastRuneInString(name)
	const invisible = "%s %q %s with the invisible character %U, which selects a different lock; remove it"
	switch slip, remedy := storeurl.NameSlip(name); {
	case isResourceURL(name) && (what == Pattern || !storeurl.Lookup(name).OrdinaryName):
		return fmt.Sprintf(urlAsName, what)
	case argtext.IsInvisible(first):
		return fmt.Sprintf(invisible, what, name, "starts", first)
	case argtext.IsInvisible(last):
		return fmt.Sprintf(invisible, what, name, "ends", last)
	case slip != "":
		return fmt.Sprintf("%s %q %s, which selects a different lock; %s", what, name, slip, remedy)
	}
	return ""
}

// isResourceURL reports whether s is a store URL that is also a plausible lock name. Jobs
// name a lock after the database or service that they change.
func isResourceURL(s string) bool {
	return argtext.IsStoreURL(s) && storeurl.Lookup(s).NamesResource
}

// MisplacedURL returns the error for a store URL in the place of what.
func MisplacedURL(what string) error {
	return exit.Usagef("expected a %s, got a store URL; use --store URL to select the store", what)
}

// LockNameArg validates and returns the NAME argument.
func LockNameArg(c *cobra.Command, args []string) (string, error) {
	switch {
	case len(args) == 0:
		return "", exit.Usagef("missing lock name; use %s NAME", c.CommandPath())
	case len(args) > 1:
		return "", exit.Usagef("expected one lock name, got %d", len(args))
	}
	if err := driver.CheckName(args[0]); err != nil {
		return "", &exit.Error{Code: exit.Usage, Err: err}
	}
	return args[0], nil
}
