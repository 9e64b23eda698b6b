package cli

import (
	"cmp"
	"os"
	"runtime"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
)

// flockAlias maps the long flags of flock(1) to their equivalents in "holdfast run".
func flockAlias(_ *pflag.FlagSet, name string) pflag.NormalizedName {
	switch name {
	case "nonblock", "nonblocking", "nb":
		return "no-wait"
	case "conflict-exit-code":
		return "held-exit"
	case "read": // the usual guess beside --write
		return "shared"
	}
	return pflag.NormalizedName(name)
}

// exclusiveValue is the value of -x. In flock(1), the last of -s and -x applies.
type exclusiveValue struct{ shared *bool }

func (exclusiveValue) Type() string { return "bool" }

func (exclusiveValue) String() string { return "false" }

func (e exclusiveValue) Set(s string) error {
	exclusive, err := strconv.ParseBool(s)
	if exclusive {
		*e.shared = false
	}
	return err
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
		return ": the lock is always released when the command exits; remove it"
	case "-F", "--no-fork":
		return ": holdfast must keep running to renew the lock; remove it"
	case "--verbose":
		return "; use --json to print events"
	}
	return ""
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
