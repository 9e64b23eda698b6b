// Package setupcmd implements "holdfast init" and "holdfast doctor", which prepare and check
// a store.
//
// The doctor takes eight test locks, whose token counters stay behind. It does not create a missing
// SQLite, PostgreSQL, MySQL or ZooKeeper store. It tests permissions by trying commands, so each
// missing permission leaves an entry in the ACL LOG of Redis.
package setupcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/store/k8sstore"
	"github.com/holdfast-go/holdfast/store/mysqlstore"
	"github.com/holdfast-go/holdfast/store/postgresstore"
	"github.com/holdfast-go/holdfast/store/quorum"
	"github.com/holdfast-go/holdfast/store/s3store"
)

// initializer runs "holdfast init".
type initializer struct {
	connect.Command
	newQuorum bool
	print     bool
	account   string
	locks     []string
	announced string // the wait that was last printed
}

// NewInit returns the subcommand init.
func NewInit(out *output.Printer) *cobra.Command {
	in := &initializer{Out: out}
	c := &cobra.Command{
		Use:     "init [flags]",
		Short:   "Prepare a store for its first lock",
		Long:    initHelp,
		Example: initExamples,
		Annotations: map[string]string{
			help.Notes:   initNotes,
			help.SeeAlso: "stores setup",
		},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              cmdline.Run(in.run),
	}
	in.RegisterWithJSON(c)
	c.Flags().BoolVar(&in.newQuorum, "new-quorum", false, "skip the first quarantine; no lock may be held")
	c.Flags().BoolVar(&in.print, "print", false, "print the SQL, Role or policy, and change nothing")
	c.Flags().Var(cmdline.String(&in.account, "NAME"), "account", "with --print: who gets the rights")
	c.Flags().StringArrayVar(&in.locks, "lock", nil, "with --print: limit the rights to this `NAME` (repeatable)")
	return c
}

func (in *initializer) run(c *cobra.Command, args []string) error {
	if err := in.Resolve(c); err != nil {
		return err
	}
	if len(args) > 0 {
		return exit.Usagef("init takes no arguments; select the store with --store")
	}
	switch store := storeurl.Lookup(in.URL()); {
	case c.Flags().Changed("account") && in.account == "":
		return exit.Usagef("--account is empty; is a variable unset?")
	case (in.account != "" || in.locks != nil) && (!in.print || store != storeurl.Kubernetes && store != storeurl.S3):
		return exit.Usagef("--account and --lock apply only to --print with a kubernetes:// or s3:// store")
	case in.print:
		return in.printSchema()
	}
	return in.WithStore(c.Context(), func() error {
		if err := in.prepare(c.Context()); err != nil {
			return err
		}
		return in.reportReady()
	})
}

// readyResult is the JSON output of init.
type readyResult struct {
	Ready    bool   `json:"ready"`
	Store    string `json:"store"`
	Location string `json:"location"`
	Place    string `json:"place,omitempty"`
}

func (in *initializer) reportReady() error {
	if in.JSON {
		return output.WriteRecords(readyResult{true, in.Store.Client.Store(), in.Out.Sanitize(in.Store.Address()), admin.Of(in.Store.Client).Place()})
	}
	in.Out.Infof("ready", "the store is ready%s", in.Store.LocationSuffix())
	return nil
}

func (in *initializer) printSchema() error {
	if err := storeurl.CheckScheme(in.URL()); err != nil {
		return err
	}
	if in.JSON || in.newQuorum {
		return exit.Usagef("--print cannot be used with --json or --new-quorum")
	}
	text, err := in.schema(in.URL())
	if err != nil {
		return err
	}
	if slices.ContainsFunc(in.locks, func(name string) bool { return strings.ContainsAny(name, "*,") }) {
		in.Out.Warnf("--lock takes one exact name, and no pattern or list; repeat it for each lock")
	}
	return output.Write(text)
}

func (in *initializer) schema(url string) (string, error) {
	switch storeurl.Lookup(url) {
	case storeurl.Kubernetes:
		return k8sstore.ManifestFor(url, &k8sstore.ManifestOptions{Account: in.account, Locks: in.locks})
	case storeurl.S3:
		return s3store.Policy(url, &s3store.PolicyOptions{Account: in.account, Locks: in.locks})
	case storeurl.MySQL:
		return mysqlstore.Schema(url)
	case storeurl.PostgreSQL:
		return postgresstore.Schema(url)
	}
	return "", exit.Usagef("--print applies only to a postgres://, mysql://, kubernetes:// or s3:// store; select one with --store")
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
