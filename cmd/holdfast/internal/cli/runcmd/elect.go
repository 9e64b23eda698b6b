package runcmd

import (
	"cmp"
	"fmt"
	"os"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/locker"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/wait"
)

// campaignPause is the time between a loss and the next campaign. It limits the rate of
// restarts, and lets another candidate take over after a revocation.
const campaignPause = time.Second

// NewElect returns the subcommand elect.
func NewElect(out *output.Printer) *cobra.Command {
	r := &runner{Locker: locker.New(out)}
	r.Flags.Elect, r.StoreFlags.ForMachines = true, true
	c := &cobra.Command{
		Use:        "elect [flags] NAME -- COMMAND [ARG...]",
		Short:      "Run a command while elected leader",
		SuggestFor: []string{"campaign"},
		Long:       electHelp,
		Example:    electExamples,
		Annotations: map[string]string{
			cmdline.Operands: cmdline.NameAndCommand,
			help.Notes:       electNotes,
			help.SeeAlso:     "stores elections signals environment events",
		},
		ValidArgsFunction: completeRun,
		RunE: func(c *cobra.Command, args []string) error {
			if err := cmp.Or(r.parse(c, args), r.resolveValue(c)); err != nil {
				return exit.Wrap(err)
			}
			return exit.Wrap(r.run())
		},
	}
	f := c.Flags()
	f.Var(cmdline.String(&r.Flags.Value, "TEXT"), "value", "what the leader publishes, such as its address (default the host name)")
	r.StoreFlags.Register(c)
	r.RegisterLimit(c, "maximum time to wait for the store and the first term")
	r.Flags.RegisterSome(f, "ttl", "label", "kill-grace")
	r.registerShared(f, "print only errors")
	c.RegisterFlagCompletionFunc("value", cobra.NoFileCompletions)
	return c
}

// resolveValue validates --value and applies its default.
func (r *runner) resolveValue(c *cobra.Command) (err error) {
	switch {
	case !c.Flags().Changed("value"):
		if r.Flags.Value, err = os.Hostname(); err != nil {
			return exit.Usagef("the host name is unknown (%v); use --value", err)
		}
	case argtext.IsBlank(r.Flags.Value):
		return exit.Usagef("--value is empty; is a variable unset?")
	case len(r.Flags.Value) > holdfast.MaxValueBytes:
		return exit.Usagef("--value is too long (%d bytes); use at most %d", len(r.Flags.Value), holdfast.MaxValueBytes)
	case !utf8.ValidString(r.Flags.Value):
		return exit.Usagef("--value is not UTF-8; encode it first, for example in hex")
	}
	return nil
}

// campaignsAgain reports whether elect continues after a campaign and term that ended with
// err. If so, it tells the user.
func (r *runner) campaignsAgain(err error) bool {
	text := fmt.Sprintf("campaigning for %q again", r.Name)
	switch j := r.job; {
	case j != nil && j.terminated && !j.unkillable && !j.stopping:
		// The job was stopped after a loss and is gone, and no signal has asked elect to end.
	case j == nil && r.Store != nil && (exit.Code(err) == exit.Lost || wait.IsOutage(err) && r.Wait == 0):
		text = fmt.Sprintf("%v; campaigning again", err)
	default:
		return false
	}
	r.Out.Emit(output.Event{Event: "campaigning", Name: r.Name, Message: text})
	if !r.Out.JSON {
		r.Out.Infof("campaigning", "%s", text)
	}
	return true
}
