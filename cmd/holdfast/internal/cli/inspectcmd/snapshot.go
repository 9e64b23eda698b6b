package inspectcmd

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/output/listing"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// read returns what ls shows for the optional PATTERN argument. An error means that there is no list.
func (in *lister) read(ctx context.Context, args []string) (output.Snapshot, error) {
	list, err := in.find(ctx, args)
	if err != nil {
		return output.Snapshot{}, err
	}
	s := output.Snapshot{Time: time.Now(), Failures: list.Failures}
	var deadlocks lockjson.Deadlocks
	records, err := in.findRecords(ctx, args)
	switch {
	case err == nil: // Deadlocks are read in the same way as the records.
		deadlocks = in.deadlocks(ctx, list.Holders, s.Notef)
	case in.all:
		s.Failures = append(s.Failures, err)
	case len(s.Failures) == 0:
		s.Notef("leaders, jobs and latches are not shown: %v", err)
	}
	entries := output.NewEntries(list.Holders, records)
	for _, e := range entries {
		if in.all || len(e.Holds) > 0 { // Programs take each line of plain ls for a held lock.
			e.Deadlocks = deadlocks
			s.Entries = append(s.Entries, e)
		}
	}
	if slices.ContainsFunc(list.Holders, func(h holdfast.Holder) bool { return h.Unsure }) {
		s.Notef("too few servers replied; the list may be stale or incomplete%s", in.Store.LocationSuffix())
	}
	if !in.JSON {
		in.explainTable(&s, args, len(entries)-len(s.Entries))
		explainDeadlocks(deadlocks, list.Holders, s.Notef)
	}
	if list.Omitted > 0 {
		s.Notef("the list omits %d of the locks, because their clients hold too many; use holdfast show NAME for those", list.Omitted)
	}
	return s, nil
}

// explainTable notes why the table is empty, which runs are in the way of a later tick, and how
// many more rows --all would list.
func (in *lister) explainTable(s *output.Snapshot, args []string, unlisted int) {
	switch where := in.Store.LocationSuffix(); {
	case len(s.Entries) > 0 || len(s.Failures) > 0:
	case len(args) > 0:
		s.Notef("no listed lock matches %q%s", args[0], where)
	case in.Store.ListsPartially():
		s.Notef("no lock is listed%s; use holdfast show NAME for a lock acquired in the last second or by another library", where)
	default:
		s.Notef("no lock is held%s", where)
	}
	for _, e := range s.Entries {
		if len(e.Holds) > 0 && e.Record.Overdue {
			s.Notef("%s", output.DescribeOverdueRun(e.Record))
		}
	}
	if unlisted > 0 {
		s.Notef("add --all to list closed latches and past runs (%d)", unlisted)
	}
}

// find returns the locks that match the optional PATTERN argument.
func (in *inspector) find(ctx context.Context, args []string) (admin.Listing, error) {
	if isLiteral(args) {
		// A lookup also finds locks that are not listed. It fails for a pattern that
		// cannot name a lock, which is not an error for ls.
		hs, err := in.Holders(ctx, args[0])
		if err == nil || exit.Code(err) == exit.Unavailable {
			return admin.Listing{Holders: hs}, err
		}
	}
	list, err := admin.Of(in.Store.Client).List(ctx)
	matches := nameMatcher(args)
	list.Holders = slices.DeleteFunc(list.Holders, func(h holdfast.Holder) bool { return !matches(h.Name) })
	return list, err
}

// findRecords returns the records that match the optional PATTERN argument.
func (in *inspector) findRecords(ctx context.Context, args []string) ([]admin.Record, error) {
	if isLiteral(args) {
		r, err := in.Record(ctx, args[0])
		if errors.Is(err, holdfast.ErrInvalid) { // as in find
			err = nil
		}
		return recordList(r), err
	}
	records, err := admin.Of(in.Store.Client).Records(ctx)
	matches := nameMatcher(args)
	return slices.DeleteFunc(records, func(r admin.Record) bool { return !matches(r.Name) }), err
}

// isLiteral reports whether there is a PATTERN argument, and it has no wildcards.
func isLiteral(args []string) bool { return len(args) == 1 && !listing.IsPattern(args[0]) }

// nameMatcher compiles the optional PATTERN argument.
func nameMatcher(args []string) func(string) bool {
	if len(args) == 0 {
		return func(string) bool { return true }
	}
	return listing.Matcher(args[0])
}
