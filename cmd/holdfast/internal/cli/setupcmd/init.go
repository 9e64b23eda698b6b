// Package setupcmd implements "holdfast init" and "holdfast doctor", which prepare and check
// a store.
package setupcmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/store/k8sstore"
	"github.com/holdfast-go/holdfast/store/mysqlstore"
	"github.com/holdfast-go/holdfast/store/postgresstore"
	"github.com/holdfast-go/holdfast/store/quorum"
)

// schemas has the function behind --print for each store that an administrator can prepare.
// The table of package storeurl cannot refer to them, because the stores import it.
var schemas = map[*storeurl.Info]func(url string) (string, error){
	storeurl.Kubernetes: k8sstore.Manifest,
	storeurl.MySQL:      mysqlstore.Schema,
	storeurl.PostgreSQL: postgresstore.Schema,
}

// initializer runs "holdfast init".
type initializer struct {
	connect.Command
	newQuorum bool
	print     bool
	announced string // the wait that was last printed
}

// NewInit returns the subcommand init.
func NewInit(out *output.Printer) *cobra.Command {
	in := &initializer{Command: connect.Command{Out: out}}
	c := &cobra.Command{
		Use:     "init [flags]",
		Short:   "Prepare a store for its first lock",
		Long:    initHelp,
		Example: initExamples,
		Annotations: map[string]string{
			help.Notes:   initNotes,
			help.SeeAlso: "stores setup",
		},
		DisableFlagsInUseLine: true,
		ValidArgsFunction:     cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) error {
			return exit.Wrap(in.run(c, args))
		},
	}
	in.Register(c)
	in.RegisterJSON(c)
	c.Flags().BoolVar(&in.newQuorum, "new-quorum", false, "skip the first quarantine; no lock may be held")
	c.Flags().BoolVar(&in.print, "print", false, "print the SQL or Kubernetes Role, and change nothing")
	return c
}

func (in *initializer) run(c *cobra.Command, args []string) error {
	if err := in.Resolve(c); err != nil {
		return err
	}
	if len(args) > 0 {
		return exit.Usagef("init takes no arguments; select the store with --store")
	}
	if in.print {
		return in.printSchema()
	}
	return in.WithStore(c.Context(), func() error {
		if err := in.prepare(c.Context()); err != nil {
			return err
		}
		return in.reportReady()
	})
}

func (in *initializer) reportReady() error {
	if in.JSON {
		return output.Write(output.ReadyJSON(in.Store.Client.Store(), in.Out.Sanitize(in.Store.Location())))
	}
	in.Out.Infof("ready", "the store is ready%s", in.Store.LocationSuffix())
	return nil
}

func (in *initializer) printSchema() error {
	if err := storeurl.CheckScheme(in.URL()); err != nil {
		return err
	}
	schema := schemas[storeurl.Lookup(in.URL())]
	switch {
	case in.JSON || in.newQuorum:
		return exit.Usagef("--print cannot be used with --json or --new-quorum")
	case schema == nil:
		return exit.Usagef("--print applies only to a postgres://, mysql:// or kubernetes:// store; select one with --store")
	}
	text, err := schema(in.URL())
	if err != nil {
		return err
	}
	return output.Write(text)
}

func (in *initializer) prepare(ctx context.Context) error {
	if in.newQuorum && !storeurl.Lookup(in.URL()).Quorum {
		return exit.Usagef("--new-quorum applies only to a redlock:// store; select one with --store")
	}
	err := in.Store.Client.Init(ctx, &holdfast.InitOptions{NewQuorum: in.newQuorum, Progress: in.showProgress})
	if errors.Is(err, quorum.ErrNotNew) {
		return fmt.Errorf("%w; run init without --new-quorum", err)
	}
	return err
}

// showProgress prints one line for each wait, and counts down on a terminal.
func (in *initializer) showProgress(p holdfast.InitProgress) {
	left := "time left unknown"
	if p.Left > 0 {
		left = fmt.Sprintf("about %s left", duration.Brief(p.Left))
	}
	switch {
	case p.Warning:
		in.Out.Warnf("%s", p.Message)
	case p.Message != in.announced:
		in.announced = p.Message
		in.Out.Infof("waiting", "%s (%s)", p.Message, left)
	case !in.JSON && in.Out.ShowsProgress():
		in.Out.SetStatus(left)
	}
}
