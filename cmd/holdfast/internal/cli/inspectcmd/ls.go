package inspectcmd

import (
	"context"
	"errors"
	"slices"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/lookup"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/listing"
)

// lister implements "holdfast ls".
type lister struct {
	inspector
	all bool
}

// NewLs returns the subcommand ls.
func NewLs(out *output.Printer) *cobra.Command {
	in := &lister{inspector: inspector{lookup.New(out)}}
	c := &cobra.Command{
		Use:     "ls [flags] [PATTERN]",
		Short:   "List held locks",
		Long:    lsHelp,
		Example: lsExamples,
		Annotations: map[string]string{
			cmdline.Operands: cmdline.Pattern,
			help.Notes:       lsNotes,
			help.SeeAlso:     "stores listing json",
		},
		DisableFlagsInUseLine: true,
		ValidArgsFunction:     cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) error {
			return exit.Wrap(in.list(c, args))
		},
	}
	in.Register(c)
	in.RegisterJSON(c)
	c.Flags().BoolVarP(&in.all, "all", "a", false, "also list closed latches and the last run of each job")
	return c
}

func (in *lister) list(c *cobra.Command, args []string) error {
	if err := in.Resolve(c); err != nil {
		return err
	}
	if len(args) > 1 {
		return exit.Usagef("expected one pattern, got %d; quote a pattern that contains * or ?", len(args))
	}
	if len(args) == 1 && !utf8.ValidString(args[0]) {
		return exit.Usagef("pattern %q is not UTF-8", args[0])
	}
	return in.WithStore(c.Context(), func() error {
		list, err := in.find(c.Context(), args)
		if err != nil {
			return err
		}
		records, err := in.findRecords(c.Context(), args)
		switch {
		case err != nil && in.all:
			list.Failures = append(list.Failures, err)
		case err != nil && len(list.Failures) == 0:
			in.Out.Warnf("leaders, jobs and latches are not shown: %v", err)
		}
		var deadlocks output.Deadlocks
		if err == nil { // They are read in the same way as the records.
			deadlocks = in.deadlocks(c.Context(), list.Holders)
		}
		if err := in.printList(list, records, deadlocks, args); err != nil {
			return err
		}
		in.explainDeadlocks(deadlocks, list.Holders)
		return in.reportMissing(list)
	})
}

// find returns the locks that match the optional PATTERN argument.
func (in *inspector) find(ctx context.Context, args []string) (holdfast.Listing, error) {
	if isLiteral(args) {
		// A lookup also finds locks that are not listed. It fails for a pattern that
		// cannot name a lock, which is not an error for ls.
		hs, err := in.Holders(ctx, args[0])
		if err == nil || exit.Code(err) == exit.Unavailable {
			return holdfast.Listing{Holders: hs}, err
		}
	}
	list, err := in.Store.Client.List(ctx)
	matches := nameMatcher(args)
	list.Holders = slices.DeleteFunc(list.Holders, func(h holdfast.Holder) bool { return !matches(h.Name) })
	return list, err
}

// findRecords returns the records that match the optional PATTERN argument.
func (in *inspector) findRecords(ctx context.Context, args []string) ([]holdfast.Record, error) {
	if isLiteral(args) {
		r, err := in.Record(ctx, args[0])
		if errors.Is(err, holdfast.ErrInvalid) { // as in find
			err = nil
		}
		return recordList(r), err
	}
	records, err := in.Store.Client.Records(ctx)
	matches := nameMatcher(args)
	return slices.DeleteFunc(records, func(r holdfast.Record) bool { return !matches(r.Name) }), err
}

// isLiteral reports whether there is a PATTERN argument, and it has no wildcards.
func isLiteral(args []string) bool { return len(args) == 1 && !listing.IsPattern(args[0]) }

// reportMissing says what list leaves out. It returns an error if a server failed.
func (in *inspector) reportMissing(list holdfast.Listing) error {
	if list.Omitted > 0 {
		in.Out.Warnf("the list omits %d of the locks, because their clients hold too many; use holdfast show NAME for those", list.Omitted)
	}
	for _, err := range list.Failures {
		in.Out.PrintError(exit.Wrap(err))
	}
	if len(list.Failures) > 0 {
		return exit.Silent(exit.Code(list.Failures[0]))
	}
	return nil
}

// printList prints records without a hold only with --all, because programs take each line
// for a held lock.
func (in *lister) printList(list holdfast.Listing, records []holdfast.Record, deadlocks output.Deadlocks, args []string) error {
	entries := output.NewEntries(list.Holders, records)
	for i := range entries {
		entries[i].Deadlocks = deadlocks
	}
	if total := len(entries); !in.all {
		entries = slices.DeleteFunc(entries, func(e output.Entry) bool { return len(e.Holds) == 0 })
		if len(entries) < total && !in.JSON {
			defer in.Out.Infof("unlisted", "add --all to list closed latches and past runs (%d)", total-len(entries))
		}
	}
	if len(entries) == 0 && len(list.Failures) > 0 {
		return nil
	}
	if slices.ContainsFunc(list.Holders, func(h holdfast.Holder) bool { return h.Unsure }) {
		in.Out.Warnf("too few servers replied; the list may be stale or incomplete%s", in.Store.LocationSuffix())
	}
	switch {
	case in.JSON:
		return output.WriteRecords(output.ListJSON(entries)...)
	case len(entries) == 0 && len(args) > 0:
		in.Out.Infof("empty", "no listed lock matches %q%s", args[0], in.Store.LocationSuffix())
		return nil
	case len(entries) == 0 && in.Store.ListsPartially():
		in.Out.Infof("empty", "no lock is listed%s; use holdfast show NAME for a lock acquired in the last second or by another library", in.Store.LocationSuffix())
		return nil
	case len(entries) == 0:
		in.Out.Infof("empty", "no lock is held%s", in.Store.LocationSuffix())
		return nil
	}
	defer in.explainOverdueRuns(entries)
	return output.Write(output.List(entries, output.StdoutWidth()))
}

// explainOverdueRuns names the jobs whose run is in the way of a later tick.
func (in *lister) explainOverdueRuns(entries []output.Entry) {
	for _, e := range entries {
		if len(e.Holds) > 0 && e.Record.Overdue {
			in.Out.Warnf("%s", output.DescribeOverdueRun(e.Record))
		}
	}
}

// nameMatcher compiles the optional PATTERN argument.
func nameMatcher(args []string) func(string) bool {
	if len(args) == 0 {
		return func(string) bool { return true }
	}
	return listing.Matcher(args[0])
}
