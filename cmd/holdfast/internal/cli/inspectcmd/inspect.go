// Package inspectcmd implements the subcommands ls, show, jobs and leader. They only read
// the store, except that jobs can run, pause, resume and forget jobs.
//
// The times of jobs are in the local zone. The digests of replicas do not show a change to the
// command of a named job. Lists and alerts never show a job's command. Of a schedule with seven
// fields, jobs prints only the first six.
package inspectcmd

import (
	"context"
	"errors"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/lookup"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// inspector has the lookups that ls and show share.
type inspector struct{ lookup.Command }

// recordList returns a list of r, or none for the zero Record.
func recordList(r admin.Record) []admin.Record {
	if r.Kind == "" {
		return nil
	}
	return []admin.Record{r}
}

// deadlocks returns the store's deadlocks if there are holds that could be in one. A failure
// must not hide the state of the locks.
func (in *inspector) deadlocks(ctx context.Context, hs []holdfast.Holder, warnf func(string, ...any)) lockjson.Deadlocks {
	if len(hs) == 0 {
		return nil
	}
	ds, err := in.Store.Client.Deadlocks(ctx)
	if err != nil && !errors.Is(err, holdfast.ErrRefused) {
		warnf("deadlocks are not shown: %v", err)
	}
	return lockjson.NewDeadlocks(ds)
}

// explainDeadlocks names the members of each deadlock that one of the holds is in. In JSON they
// are part of the holds.
func explainDeadlocks(all lockjson.Deadlocks, hs []holdfast.Holder, warnf func(string, ...any)) {
	for _, d := range all.Of(hs) {
		warnf("%s; stop one of these processes, or revoke one of the locks with holdfast unlock", output.DescribeDeadlock(*d))
	}
}
