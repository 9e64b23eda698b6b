package connect

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
)

// Command is the base of a subcommand that opens the store once and does not wait for it.
type Command struct {
	Flags
	Quiet, JSON bool
	Out         *output.Printer
	Store       *Store // set by WithStore
}

// Register defines the store's flags and --quiet.
func (b *Command) Register(c *cobra.Command) {
	b.Flags.Register(c)
	c.Flags().BoolVar(&b.Quiet, "quiet", false, "suppress warnings and informational messages")
}

// RegisterWithJSON is like Register, and also defines --json.
func (b *Command) RegisterWithJSON(c *cobra.Command) {
	b.Register(c)
	c.Flags().BoolVar(&b.JSON, "json", false, "print one JSON object per line to standard output")
}

// Resolve validates the flags and applies them to the printer.
func (b *Command) Resolve(c *cobra.Command) error {
	b.Out.Quiet, b.Out.JSON = b.Quiet, b.JSON
	return b.Flags.Resolve(c)
}

// WithStore opens the store, calls f and closes the store. It skips the ping, so
// that a store that cannot grant locks can still be inspected.
func (b *Command) WithStore(ctx context.Context, f func() error) (err error) {
	if b.Store, err = Open(ctx, &b.Flags, b.Out, holdfast.Options{NoPing: true}); err != nil {
		return err
	}
	defer b.Store.Close()
	b.Store.PrintWarnings(b.Out)
	return f()
}
