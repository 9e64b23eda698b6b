package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/store/quorum"
)

const initHelp = `Init prepares a store and checks that it can grant locks. It is safe to repeat,
to interrupt, and to run while locks are held.

It creates the files, tables or nodes that the first lock would create. If your
PostgreSQL or MySQL user may not create tables, --print writes the statements
and grants for an administrator. It does not connect to the server. MySQL's
grants are for USER@'%'; replace the % if the account has another host.

The servers of a new quorum (redlock://) look like servers that lost their data,
so they start in quarantine. Init waits until that ends, 5m30s by default.
--new-quorum skips the wait. Use it only if you know that no lock is held. It
fails if a server does not reply or has been in use.

Exit codes:
  0   the store is ready
  64  usage error
  69  the store is unreachable
  77  the store refused, or the quorum is not new`

const initExamples = `  holdfast init --store redis://redis.example
  holdfast init --print --store postgres://app@db.example/shop >holdfast.sql
  holdfast init --new-quorum --store redlock://r1.example,r2.example,r3.example`

// initializer runs "holdfast init".
type initializer struct {
	inspector
	newQuorum bool
	print     bool
	announced string // the wait that was last printed
}

func newInitCmd(out *output.Printer) *cobra.Command {
	in := &initializer{inspector: inspector{out: out}}
	c := &cobra.Command{
		Use:                   "init [flags]",
		Short:                 "Prepare a store for its first lock",
		Long:                  initHelp,
		Example:               initExamples,
		DisableFlagsInUseLine: true,
		ValidArgsFunction:     cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) error {
			return exit.Wrap(in.run(c, args))
		},
	}
	in.register(c)
	in.registerJSON(c)
	c.Flags().BoolVar(&in.newQuorum, "new-quorum", false, "skip the first quarantine; no lock may be held")
	c.Flags().BoolVar(&in.print, "print", false, "print the SQL that prepares a database, and change nothing")
	return c
}

func (in *initializer) run(c *cobra.Command, args []string) (err error) {
	if err := in.resolve(c); err != nil {
		return err
	}
	if len(args) > 0 {
		return exit.Usagef("init takes no arguments; select the store with --store")
	}
	if in.print {
		return in.printSchema()
	}
	if in.store, err = openStore(c.Context(), &in.storeFlags, in.out, holdfast.Options{NoPing: true}); err != nil {
		return err
	}
	defer in.store.close()
	in.store.printWarnings(in.out)
	if err := in.prepare(c.Context()); err != nil {
		return err
	}
	if in.json {
		return output.Write(output.ReadyJSON(in.store.client.Store(), in.out.Sanitize(in.location())))
	}
	in.out.Infof("ready", "the store is ready%s", in.locationSuffix())
	return nil
}

func (in *initializer) printSchema() error {
	if err := storeurl.CheckScheme(in.url()); err != nil {
		return err
	}
	schema := schemas[storeurl.Lookup(in.url())]
	switch {
	case in.json || in.newQuorum:
		return exit.Usagef("--print cannot be used with --json or --new-quorum")
	case schema == nil:
		return exit.Usagef("--print applies only to a postgres:// or mysql:// store; select one with --store")
	}
	sql, err := schema(in.url())
	if err != nil {
		return err
	}
	return output.Write(sql)
}

func (in *initializer) prepare(ctx context.Context) error {
	if in.newQuorum && !storeurl.Lookup(in.url()).Quorum {
		return exit.Usagef("--new-quorum applies only to a redlock:// store; select one with --store")
	}
	err := in.store.client.Init(ctx, &holdfast.InitOptions{NewQuorum: in.newQuorum, Progress: in.showProgress})
	if errors.Is(err, quorum.ErrNotNew) {
		return fmt.Errorf("%w; run init without --new-quorum", err)
	}
	return err
}

// showProgress prints one line for each wait, and counts down on a terminal.
func (in *initializer) showProgress(p holdfast.InitProgress) {
	left := "time left unknown"
	if p.Left > 0 {
		left = fmt.Sprintf("about %s left", output.RoundDuration(p.Left))
	}
	switch {
	case p.Warning:
		in.out.Warnf("%s", p.Message)
	case p.Message != in.announced:
		in.announced = p.Message
		in.out.Infof("waiting", "%s (%s)", p.Message, left)
	case !in.json && in.out.ShowsProgress():
		in.out.SetStatus(left)
	}
}
