package cli

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// firstOperand says, by subcommand, what its first argument is, unless that is a handle.
var firstOperand = map[string]string{
	"run": "lock name", "elect": "lock name", "leader": "lock name", "acquire": "lock name", "show": "lock name", "unlock": "lock name",
	"set": "latch name", "down": "latch name", "wait": "latch name", "ls": "pattern",
}

// screenNames checks the lock names or pattern of any subcommand for text that the
// library accepts, but that the user probably did not intend.
func screenNames(c *cobra.Command, args []string, out *output.Printer) error {
	what := firstOperand[c.Name()]
	if what == "" || len(args) == 0 {
		return nil
	}
	out.Quiet, _ = c.Flags().GetBool("quiet")
	out.JSON, _ = c.Flags().GetBool("json")
	names := []string{args[0]}
	if also := c.Flags().Lookup("also"); also != nil {
		names = append(names, also.Value.(pflag.SliceValue).GetSlice()...)
	}
	if !runsCommand(c) && slices.ContainsFunc(args[1:], isStoreURL) {
		return misplacedURL(what)
	}
	for _, name := range names {
		if err := screenName(c, what, name, out); err != nil {
			return err
		}
	}
	return nil
}

func screenName(c *cobra.Command, what, name string, out *output.Printer) error {
	if isStoreURL(name) && !isResourceURL(name) {
		return misplacedURL(what)
	}
	if isHandle(name) {
		return exit.Usagef("expected a %s, got a handle; pass it to holdfast renew or holdfast release", what)
	}
	if handleForm.MatchString(name) {
		out.Abbreviate(name, safeArg(name))
	}
	valid := driver.CheckName(name) == nil
	if hasPassword(name) {
		if !valid { // The error from CheckName quotes a part of the name.
			return exit.Usagef("the %s is invalid and appears to contain a password; choose another", what)
		}
		out.Abbreviate(name, safeArg(name))
		if runsCommand(c) {
			out.Warnf("the lock name appears to contain a password, which holdfast ls will show; choose another name")
		}
	}
	first, _ := utf8.DecodeRuneInString(name)
	last, _ := utf8.DecodeLastRuneInString(name)
	const warning = "%s %q %s with the invisible character %U, which selects a different lock; remove it"
	switch slip, remedy := storeurl.NameSlip(name); {
	case !valid && c.Name() != "ls": // The subcommand reports it.
	case isResourceURL(name):
		out.Warnf("the URL is used as a %s; use --store URL to select the store", what)
	case isInvisible(first):
		out.Warnf(warning, what, name, "starts", first)
	case isInvisible(last):
		out.Warnf(warning, what, name, "ends", last)
	case slip != "":
		out.Warnf("%s %q %s, which selects a different lock; %s", what, name, slip, remedy)
	}
	return nil
}

func isInvisible(r rune) bool {
	return unicode.In(r, unicode.White_Space, unicode.Cf, unicode.Other_Default_Ignorable_Code_Point)
}

func isBlank(s string) bool { return strings.TrimFunc(s, isInvisible) == "" }

// isStoreURL reports whether s is evidently meant as the URL of a store. Lock names
// often contain colons, so redis:migrate and sqlite:vacuum are not.
func isStoreURL(s string) bool {
	_, rest, _ := strings.Cut(usertext.Clean(s), ":")
	if storeurl.Lookup(s).Embedded && (rest == "" || strings.HasPrefix(strings.TrimLeft(rest, ".~"), "/")) {
		return true
	}
	return storeurl.IsStoreURL(s)
}

// isResourceURL reports whether s is a store URL that is also a plausible lock name. Jobs
// name a lock after the database or service that they change.
func isResourceURL(s string) bool {
	return isStoreURL(s) && storeurl.Lookup(s).NamesResource
}

func misplacedURL(what string) error {
	return exit.Usagef("expected a %s, got a store URL; use --store URL to select the store", what)
}
