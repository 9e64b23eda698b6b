// Package drillcmd implements "holdfast drill", which measures what an operator's restart or
// failover does to locks.
//
// A [plan] has the names and the pace. The [workload] locks them through the public API, and
// reports each request and lease to the [ledger], which judges them. Its part [health] tells the
// store's interruptions from the stalls of this process.
//
// The package uses these terms:
//
//   - A triple is three names that one client locks: one throughout, one for seconds at a time,
//     and one at each beat. In a Redis Cluster, each triple tests another slot.
//   - A tenure is the ledger's record of one lease, from its grant until Unlock has returned.
//   - The floor of a request is the highest token of its name when it was sent. If its grant
//     does not exceed the floor, a token has gone back.
//   - A drill is blurred if this process stalled during an interruption or just before it, so
//     that the length of the pause is uncertain.
//
// If standard output fails, the remaining events and the result go to standard error, followed by
// an error event. Exit code 0 then becomes 3. The events staying_out and quarantine count neither
// as a pause nor as a stranded lock.
package drillcmd

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/storeurl"
)

const (
	defaultLength = 10 * time.Minute
	defaultTTL    = 30 * time.Second
	minTTL        = 5 * time.Second // With less, a busy machine loses leases without a stall that the drill notices.
)

type command struct {
	connect.Command
	name        string
	length, ttl time.Duration
}

// NewDrill returns the subcommand drill.
func NewDrill(out *output.Printer) *cobra.Command {
	d := &command{Out: out}
	c := &cobra.Command{
		Use:     "drill [flags]",
		Short:   "Measure what a restart or a failover does to locks",
		Long:    drillHelp,
		Example: drillExamples,
		Annotations: map[string]string{
			help.Notes:   drillNotes,
			help.SeeAlso: "stores",
		},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) error {
			if err := d.resolve(c, args); err != nil {
				return err
			}
			return exit.Wrap(d.run())
		},
	}
	c.Flags().SortFlags = false
	c.Flags().Var(cmdline.Duration(&d.length), "for", "end the drill after this time (default 10m)")
	c.Flags().Var(cmdline.Duration(&d.ttl), "ttl", "TTL of the drill's locks; use your own (default the URL's ttl, or 30s)")
	c.Flags().Var(cmdline.String(&d.name, "NAME"), "name", "prefix of the locks' names (default holdfast:drill:RANDOM)")
	d.RegisterWithJSON(c)
	c.Flags().Lookup("quiet").Usage = "print only the result"
	return c
}

func (d *command) resolve(c *cobra.Command, args []string) error {
	if err := d.Resolve(c); err != nil {
		return err
	}
	d.ttl = cmp.Or(d.ttl, storeurl.TTL(d.URL()))
	switch {
	case len(args) > 0:
		return exit.Usagef("drill takes no arguments; select the store with --store")
	case storeurl.Lookup(d.URL()).InProcess:
		return exit.Usagef("the memory: store has no server to restart; select your store with --store")
	case d.ttl != 0 && d.ttl < minTTL:
		return exit.Usagef("a TTL of %s is too short for a drill; use at least %v", duration.Format(d.ttl), minTTL)
	case c.Flags().Changed("name") && argtext.IsBlank(d.name):
		return exit.Usagef("--name is empty; is a variable unset?")
	case argtext.IsStoreURL(d.name):
		return cmdline.MisplacedURL("name")
	case argtext.HasPassword(d.name), argtext.HasHandle(d.name):
		return exit.Usagef("--name appears to contain a secret; choose another name")
	}
	d.SessionTimeout = d.ttl
	d.length = cmp.Or(d.length, defaultLength)
	d.ttl = cmp.Or(d.ttl, defaultTTL)
	d.name = cmp.Or(d.name, "holdfast:drill:"+strings.ToLower(rand.Text()[:8]))
	return nil
}

func (d *command) run() error {
	signals := proc.CatchSignals()
	interrupted, stopCatching := proc.CancelOnSignal(signals)
	w, err := d.start(interrupted)
	if err != nil {
		stopCatching()
		if n, ok := proc.CanceledBy(interrupted); ok {
			return exit.Errorf(exit.SignalBase+int(n), "%w", context.Cause(interrupted))
		}
		return err
	}

	view := &view{out: d.Out, ledger: w.ledger, began: time.Now(), printed: map[string]time.Time{}}
	view.begin(w.plan, d.Store, d.length)
	running, cancel := context.WithTimeout(interrupted, d.length)
	defer cancel()
	view.follow(running, view.hasFailed, func(elapsed time.Duration) string {
		return fmt.Sprintf("%s of %s", duration.Brief(elapsed), duration.Format(d.length))
	})
	stopCatching()

	forceStop, stopCatching := proc.CancelOnSignal(signals)
	defer stopCatching()
	settling, cancel := context.WithTimeout(forceStop, w.plan.settleLimit())
	defer cancel()
	w.ledger.noteEnd()
	view.follow(settling, w.ledger.isSettled, func(time.Duration) string { return "ending after the last checks; Ctrl-C skips them" })

	r, events := w.finish()
	err = view.end(r, events)
	severity := r.severity()
	if err != nil && severity == holdfast.Fine {
		severity = holdfast.Unchecked // The failure may have ended the drill early.
	}
	return &exit.Error{Code: exit.ForSeverity(severity), Err: err}
}

// start opens the clients and takes the first locks. It fails if the store cannot grant them all.
func (d *command) start(ctx context.Context) (*workload, error) {
	return startWorkload(ctx, d.name, d.ttl, func(ctx context.Context, o holdfast.Options) (*holdfast.Client, error) {
		s, err := connect.Open(ctx, &d.Flags, d.Out, o)
		if err != nil {
			return nil, err
		}
		if d.Store == nil { // The first call comes before the workload's goroutines.
			d.Store = s
			s.PrintWarnings(d.Out)
		}
		return s.Client, nil
	})
}
