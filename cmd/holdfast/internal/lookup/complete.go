package lookup

import (
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/admin"
)

const completeTimeout = 2 * time.Second // Shell completion is interactive.

// Complete returns the names of held locks and of records for shell completion, each with a
// description.
func (in *Command) Complete(c *cobra.Command, args []string, prefix string) (names []cobra.Completion, _ cobra.ShellCompDirective) {
	const noFiles = cobra.ShellCompDirectiveNoFileComp
	in.Quiet = true
	if len(args) > 0 || in.Resolve(c) != nil {
		return nil, noFiles
	}
	ctx, cancel := context.WithTimeout(context.Background(), completeTimeout)
	defer cancel()
	err := in.WithStore(ctx, func() error {
		list, err := admin.Of(in.Store.Client).List(ctx)
		records, _ := admin.Of(in.Store.Client).Records(ctx) // The locks are still useful.
		for _, e := range output.NewEntries(list.Holders, records) {
			fits := c.Annotations[cmdline.Operands] != cmdline.LatchName || e.Record.Kind == output.KindLatch
			if name := e.Name(); fits && strings.HasPrefix(name, prefix) && !strings.ContainsFunc(name, output.Unprintable) {
				names = append(names, cobra.CompletionWithDesc(name, in.Out.Sanitize(e.Summary())))
			}
		}
		return err
	})
	if err != nil {
		return nil, noFiles
	}
	return names, noFiles
}
