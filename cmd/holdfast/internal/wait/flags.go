package wait

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
)

// RegisterWait defines the flags that limit a wait, with their spellings from flock(1).
func (w *Waiter) RegisterWait(c *cobra.Command) {
	w.canWait = true
	f := c.Flags()
	f.SetNormalizeFunc(flockAlias)
	const advice = "use --no-wait to fail immediately"
	f.Var(cmdline.Wait(&w.Wait, false, advice), "wait", "maximum time to wait for the lock (default unlimited)")
	f.BoolVarP(&w.NoWait, "no-wait", "n", false, "fail immediately if the lock is held")
	f.VarP(&w.heldExit, "held-exit", "E", "exit code if the lock is held, instead of 74 and 75")
	f.VarP(cmdline.Wait(&w.Wait, true, advice), "timeout", "w", "like --wait, but 0 means --no-wait, as in flock")
}

// RegisterLimit defines only --wait.
func (w *Waiter) RegisterLimit(c *cobra.Command, usage string) {
	w.canWait = true
	c.Flags().Var(cmdline.Wait(&w.Wait, false, "use a duration such as 30s"), "wait", usage)
}

// RegisterOutput defines --quiet and --json for a subcommand that prints a result. They reach
// the printer through [cmdline.ScreenNames].
func RegisterOutput(c *cobra.Command) {
	c.Flags().Bool("quiet", false, "print only errors")
	c.Flags().Bool("json", false, "print the result to standard output as JSON, and events to standard error")
}

// Resolve applies the environment and validates the flags for the wait and the store.
func (w *Waiter) Resolve(c *cobra.Command) error {
	if c.Flags().Changed("timeout") {
		if w.NoWait && w.Wait > 0 {
			return exit.Usagef("-w and -n cannot be used together")
		}
		w.NoWait = w.Wait == 0
	}
	if w.NoWait && w.Wait > 0 {
		return exit.Usagef("--wait and --no-wait cannot be used together")
	}
	return w.StoreFlags.Resolve(c)
}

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
