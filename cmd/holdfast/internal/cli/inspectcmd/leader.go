package inspectcmd

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/lookup"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/wait"
)

// leaderReader implements "holdfast leader".
type leaderReader struct {
	lookup.Command
	waiter wait.Waiter
	watch  bool
}

// NewLeader returns the subcommand leader.
func NewLeader(out *output.Printer) *cobra.Command {
	in := &leaderReader{Out: out, waiter: wait.Waiter{Out: out}}
	c := &cobra.Command{
		Use:        "leader [flags] NAME",
		Short:      "Print the value of an election's leader",
		SuggestFor: []string{"observe"},
		Long:       leaderHelp,
		Example:    leaderExamples,
		Annotations: map[string]string{
			cmdline.Operands: cmdline.LockName,
			help.Notes:       leaderNotes,
			help.SeeAlso:     "stores elections",
		},
		ValidArgsFunction: in.Complete,
		RunE:              cmdline.Run(in.leader),
	}
	in.RegisterWithJSON(c)
	in.waiter.RegisterLimit(c, "maximum time to wait for the store and for a leader")
	c.Flags().BoolVar(&in.watch, "watch", false, "keep running, and print a line for each change")
	return c
}

func (in *leaderReader) leader(c *cobra.Command, args []string) error {
	if err := in.Resolve(c); err != nil {
		return err
	}
	name, err := cmdline.LockNameArg(c, args)
	if err != nil {
		return err
	}
	ctx := c.Context()
	attempt := func(timeout time.Duration) error {
		opening, cancel := wait.OpenContext(ctx, timeout)
		defer cancel()
		return in.WithStore(opening, func() error { return in.printLeader(ctx, in.Store.Client.Election(name, nil)) })
	}
	if in.waiter.Wait == 0 {
		return attempt(0)
	}
	in.waiter.Prepare(nil, func() string { return name }, holdfast.Options{Observer: connect.NewReadObserver(in.Out, "election", name)})
	return in.waiter.Retry(ctx, attempt)
}

func (in *leaderReader) printLeader(ctx context.Context, e *holdfast.Election) error {
	// A watch also starts with one lookup, so that it fails if the store's URL is wrong.
	l, err := e.Leader(ctx)
	if errors.Is(err, holdfast.ErrNotHeld) && !in.watch && in.waiter.Left() > 0 {
		l, err = in.awaitLeader(ctx, e)
	}
	switch {
	case err != nil && !errors.Is(err, holdfast.ErrNotHeld):
		return err
	case in.watch:
		return in.watchLeader(ctx, e)
	case err != nil:
		return exit.Errorf(exit.NotHeld, "election %q has no leader%s", e.Name(), in.Store.LocationSuffix())
	}
	return output.Write(output.LeaderLine(e.Name(), l, in.JSON))
}

// awaitLeader is like [holdfast.Election.Leader], but waits for the rest of --wait.
func (in *leaderReader) awaitLeader(ctx context.Context, e *holdfast.Election) (holdfast.Leader, error) {
	waiting, cancel := context.WithTimeout(ctx, in.waiter.Left())
	defer cancel()
	for l, err := range e.Observe(waiting) {
		if l.Token != 0 || err != nil && waiting.Err() == nil {
			return l, err
		}
	}
	// Observe is silent during an outage, which must not pass for an election without a leader.
	return e.Leader(ctx)
}

// watchLeader returns only after an error.
func (in *leaderReader) watchLeader(ctx context.Context, e *holdfast.Election) error {
	for l, err := range e.Observe(ctx) {
		if err == nil {
			err = output.Write(output.LeaderLine(e.Name(), l, in.JSON))
		}
		if err != nil {
			return err
		}
	}
	return nil
}
