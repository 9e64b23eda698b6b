package cli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast/internal/cli/exit"
	"github.com/holdfast-go/holdfast/internal/cli/output"
)

func newShowCmd(out *output.Printer) *cobra.Command {
	in := &inspector{out: out}
	c := &cobra.Command{
		Use:                   "show [flags] NAME",
		Short:                 "Show a lock and its holder",
		SuggestFor:            []string{"status", "get", "describe"},
		Long:                  showHelp,
		Example:               showExamples,
		DisableFlagsInUseLine: true,
		ValidArgsFunction:     in.complete,
		RunE: func(c *cobra.Command, args []string) error {
			return exit.Wrap(in.show(c, args))
		},
	}
	in.register(c)
	in.registerJSON(c)
	return c
}

func (in *inspector) show(c *cobra.Command, args []string) error {
	if err := in.resolve(c); err != nil {
		return err
	}
	name, err := lockNameArg(c, args)
	if err != nil {
		return err
	}
	return in.withStore(c.Context(), func() error {
		hs, err := in.holders(c.Context(), name)
		switch {
		case err != nil:
			return err
		case len(hs) == 0:
			return in.notHeldError(name)
		case in.json:
			return output.WriteRecords(hs, func(r *output.Record) { r.Store, r.Scope = in.store.client.Store(), in.location() })
		}
		parts := make([]string, len(hs))
		for i, h := range hs {
			parts[i] = output.Details(h, in.store.client.Store()+": "+in.location(), in.out.Sanitize)
		}
		return output.Write(strings.Join(parts, "\n"))
	})
}

func (in *inspector) notHeldError(name string) error {
	return exit.Errorf(exit.NotHeld, "lock %q is not held%s", name, in.locationSuffix())
}
