package cli

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
)

func newLeaderCmd(out *output.Printer) *cobra.Command {
	in := &inspector{out: out}
	var watch bool
	c := &cobra.Command{
		Use:                   "leader [flags] NAME",
		Short:                 "Print the value of an election's leader",
		SuggestFor:            []string{"observe"},
		Long:                  leaderHelp,
		Example:               leaderExamples,
		DisableFlagsInUseLine: true,
		ValidArgsFunction:     in.complete,
		RunE: func(c *cobra.Command, args []string) error {
			return exit.Wrap(in.leader(c, args, watch))
		},
	}
	in.register(c)
	in.registerJSON(c)
	c.Flags().BoolVar(&watch, "watch", false, "keep running, and print a line for each change")
	return c
}

func (in *inspector) leader(c *cobra.Command, args []string, watch bool) error {
	if err := in.resolve(c); err != nil {
		return err
	}
	name, err := lockNameArg(c, args)
	if err != nil {
		return err
	}
	return in.withStore(c.Context(), func() error {
		// A watch also starts with one lookup, so that it fails if the store's URL is wrong.
		e := in.store.client.Election(name, nil)
		l, err := e.Leader(c.Context())
		switch {
		case err != nil && !errors.Is(err, holdfast.ErrNotHeld):
			return err
		case watch:
			return in.watchLeader(c.Context(), e)
		case err != nil:
			return exit.Errorf(exit.NotHeld, "election %q has no leader%s", name, in.locationSuffix())
		}
		return output.Write(output.LeaderLine(name, l, in.json))
	})
}

// watchLeader returns only after an error.
func (in *inspector) watchLeader(ctx context.Context, e *holdfast.Election) error {
	for l, err := range e.Observe(ctx) {
		if err == nil {
			err = output.Write(output.LeaderLine(e.Name(), l, in.json))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

const leaderHelp = `Leader prints the value that the leader of the election NAME has published; see
holdfast help elect. A value that is empty or has unprintable characters, such
as a line break, is quoted as a Go string.

With --watch, it prints the current value and then one line for each change,
until it is killed. An empty line means that there is no leader. It may skip a
leader whose term was brief, and it prints nothing during an outage.

With --json, each line is an object with name and, if there is one, leader:
{value, token, host, pid}.

Exit codes:
    0  there is a leader
   64  invalid flag, value or name
   66  there is no leader
   69  the store is unreachable
   77  the store refused the request, or NAME has another kind`

const leaderExamples = `  holdfast leader api
  holdfast leader --json api | jq .leader.token
  holdfast leader --watch api | while read -r addr; do ./route "$addr"; done`
