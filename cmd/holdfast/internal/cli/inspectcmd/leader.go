package inspectcmd

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/lookup"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
)

// NewLeader returns the subcommand leader.
func NewLeader(out *output.Printer) *cobra.Command {
	in := &inspector{lookup.New(out)}
	var watch bool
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
		DisableFlagsInUseLine: true,
		ValidArgsFunction:     in.Complete,
		RunE: func(c *cobra.Command, args []string) error {
			return exit.Wrap(in.leader(c, args, watch))
		},
	}
	in.Register(c)
	in.RegisterJSON(c)
	c.Flags().BoolVar(&watch, "watch", false, "keep running, and print a line for each change")
	return c
}

func (in *inspector) leader(c *cobra.Command, args []string, watch bool) error {
	if err := in.Resolve(c); err != nil {
		return err
	}
	name, err := cmdline.LockNameArg(c, args)
	if err != nil {
		return err
	}
	return in.WithStore(c.Context(), func() error {
		// A watch also starts with one lookup, so that it fails if the store's URL is wrong.
		e := in.Store.Client.Election(name, nil)
		l, err := e.Leader(c.Context())
		switch {
		case err != nil && !errors.Is(err, holdfast.ErrNotHeld):
			return err
		case watch:
			return in.watchLeader(c.Context(), e)
		case err != nil:
			return exit.Errorf(exit.NotHeld, "election %q has no leader%s", name, in.Store.LocationSuffix())
		}
		return output.Write(output.LeaderLine(name, l, in.JSON))
	})
}

// watchLeader returns only after an error.
func (in *inspector) watchLeader(ctx context.Context, e *holdfast.Election) error {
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
