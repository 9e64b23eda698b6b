package cli

import (
	"cmp"
	"fmt"
	"os"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
)

// campaignPause is the time between a loss and the next campaign. It limits the rate of
// restarts, and lets another candidate take over after a revocation.
const campaignPause = time.Second

func newElectCmd(out *output.Printer) *cobra.Command {
	r := &runner{out: out}
	r.flags.elect = true
	c := &cobra.Command{
		Use:                   "elect [flags] NAME -- COMMAND [ARG...]",
		Short:                 "Run a command while elected leader",
		SuggestFor:            []string{"campaign"},
		Long:                  electHelp,
		Example:               electExamples,
		DisableFlagsInUseLine: true,
		ValidArgsFunction:     completeRun,
		RunE: func(c *cobra.Command, args []string) error {
			if err := cmp.Or(r.parse(c, args), r.flags.resolveValue(c)); err != nil {
				return exit.Wrap(err)
			}
			return exit.Wrap(r.run())
		},
	}
	var run cobra.Command
	r.flags.register(&run)
	f := c.Flags()
	f.SortFlags = false
	f.Var(&stringValue{&r.flags.value, "TEXT"}, "value", "what the leader publishes, such as its address (default the host name)")
	for _, name := range []string{"store", "system", "ttl", "label", "kill-grace", "no-group-signals", "quiet", "json"} {
		f.AddFlag(run.Flags().Lookup(name))
	}
	f.Lookup("quiet").Usage = "print only errors"
	c.RegisterFlagCompletionFunc("value", cobra.NoFileCompletions)
	return c
}

// resolveValue validates --value and applies its default.
func (r *runFlags) resolveValue(c *cobra.Command) (err error) {
	switch {
	case !c.Flags().Changed("value"):
		if r.value, err = os.Hostname(); err != nil {
			return exit.Usagef("the host name is unknown (%v); use --value", err)
		}
	case isBlank(r.value):
		return exit.Usagef("--value is empty; is a variable unset?")
	case len(r.value) > holdfast.MaxValueBytes:
		return exit.Usagef("--value is too long (%d bytes); use at most %d", len(r.value), holdfast.MaxValueBytes)
	case !utf8.ValidString(r.value):
		return exit.Usagef("--value is not UTF-8; encode it first, for example in hex")
	}
	return nil
}

// campaignsAgain reports whether elect continues after a campaign and term that ended with
// err. If so, it tells the user.
func (r *runner) campaignsAgain(err error) bool {
	text := fmt.Sprintf("campaigning for %q again", r.name)
	switch j := r.job; {
	case j != nil && j.terminated && !j.unkillable && !j.stopping:
		// The job was stopped after a loss and is gone, and no signal has asked elect to end.
	case j == nil && r.store != nil && (exit.Code(err) == exit.Lost || isOutage(err)):
		text = fmt.Sprintf("%v; campaigning again", err)
	default:
		return false
	}
	r.out.Emit(output.Event{Event: "campaigning", Name: r.name, Message: text})
	if !r.out.JSON {
		r.out.Infof("campaigning", "%s", text)
	}
	return true
}

const electHelp = `Elect campaigns in the election NAME and runs COMMAND while it is the leader.
Start it on several machines: one runs COMMAND, and the others wait to take
over. The leader publishes --value, which holdfast leader NAME prints.

If the leader loses its lock, COMMAND and its descendants get SIGTERM and then
SIGKILL, as in holdfast run. A second later elect campaigns again, and it starts
COMMAND anew when it is elected. holdfast unlock NAME has the same effect, so it
passes the lead to a waiting candidate.

When COMMAND exits by itself, elect resigns and exits with its code. Signals go
to COMMAND; one that arrives during a campaign ends elect. After SIGTERM, SIGINT
or SIGQUIT, elect does not campaign again.

The store must be reachable at the start. After that, elect outlasts any outage.

COMMAND gets the terminal and the environment that holdfast help run describes.
HOLDFAST_TOKEN is greater in each term. With --json, elect prints the events of
run, and the event campaigning before each further campaign.

Elect exits with the code of COMMAND (128+n if signal n killed it), or with:
   64  invalid flag, value or name, or an outer run holds NAME
   69  the store is unreachable at the start
   76  the lock was lost while COMMAND was exiting or being stopped
   77  the store refused the request, or NAME has another kind
  126  COMMAND cannot be executed
  127  COMMAND was not found
128+n  signal n canceled the campaign`

const electExamples = `  # Run one scheduler among all machines.
  holdfast elect --store redis://redis.example scheduler -- ./scheduler

  # Publish an address, and look it up elsewhere.
  holdfast elect --value 10.0.0.7:8080 api -- ./server
  curl "http://$(holdfast leader api)/status"

  # Take over within about five seconds if the leader's machine fails.
  holdfast elect --ttl 5s scheduler -- ./scheduler`
