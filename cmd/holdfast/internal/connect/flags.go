package connect

import (
	"cmp"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/storeurl"
)

const (
	envStore     = "HOLDFAST_STORE"
	defaultStore = "sqlite:"
	systemStore  = "sqlite:?system=true"
)

// Flags are the flags that select the store.
type Flags struct {
	Given          string // the URL in --store or HOLDFAST_STORE, or ""
	System         bool
	SessionTimeout time.Duration // for a store with sessions whose URL sets none; 0 for the default
	ForMachines    bool          // the subcommand serves several machines, so it has no default store
	Private        bool          // the locks are for one process, so they may be in its memory

	storeFromFlag bool
}

// Register defines --store and --system.
func (f *Flags) Register(c *cobra.Command) {
	flags := c.Flags()
	flags.SortFlags = false
	usage := "store URL (default $HOLDFAST_STORE, or this user's SQLite store)"
	if f.ForMachines {
		usage = "store URL (default $HOLDFAST_STORE); sqlite: for one machine"
	}
	flags.Var(cmdline.String(&f.Given, "URL"), "store", usage)
	flags.BoolVar(&f.System, "system", false, "use the SQLite store shared by all users of this machine")
}

// Resolve applies the environment and validates the flags.
func (f *Flags) Resolve(c *cobra.Command) error {
	f.storeFromFlag = c.Flags().Changed("store")
	if !f.storeFromFlag && !f.System {
		f.Given = os.Getenv(envStore)
	}
	if argtext.IsBlank(f.Given) {
		f.Given = ""
	}
	switch {
	case f.System && f.storeFromFlag:
		return exit.Usagef("--system and --store cannot be used together")
	case f.storeFromFlag && f.Given == "":
		return exit.Usagef("--store is empty; use a URL such as sqlite:/var/lib/app/locks")
	case f.Given == "" && !f.System:
		return f.checkUnchosen()
	}
	return nil
}

// URL returns the URL of the selected store, including its secrets.
func (f *Flags) URL() string {
	switch {
	case f.System:
		return systemStore
	case f.Given == "":
		return defaultStore
	}
	return f.Given
}

// Address is like [Store.Address], but does not need the store to be open.
func (f *Flags) Address() string { return cmp.Or(embeddedScope(f.URL()), storeurl.Display(f.URL())) }
