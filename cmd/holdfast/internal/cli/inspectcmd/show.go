package inspectcmd

import (
	"cmp"
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
	"github.com/holdfast-go/holdfast/internal/output/shardgroup"
)

// NewShow returns the subcommand show.
func NewShow(out *output.Printer) *cobra.Command {
	in := &inspector{Out: out}
	c := &cobra.Command{
		Use:        "show [flags] NAME",
		Short:      "Show a lock, its holders and its waiters",
		SuggestFor: []string{"status", "get", "describe"},
		Long:       showHelp,
		Example:    showExamples,
		Annotations: map[string]string{
			cmdline.Operands: cmdline.LockName,
			help.Notes:       showNotes,
			help.SeeAlso:     "stores listing json",
		},
		ValidArgsFunction: in.Complete,
		RunE:              cmdline.Run(in.show),
	}
	in.RegisterWithJSON(c)
	return c
}

func (in *inspector) show(c *cobra.Command, args []string) error {
	if err := in.Resolve(c); err != nil {
		return err
	}
	name, err := cmdline.LockNameArg(c, args)
	if err != nil {
		return err
	}
	return in.WithStore(c.Context(), func() error { return in.showLock(c.Context(), name) })
}

func (in *inspector) showLock(ctx context.Context, name string) error {
	hs, err := in.Holders(ctx, name)
	if err != nil {
		return err
	}
	ws := in.Waiters(ctx, name)
	r, err := in.Record(ctx, name)
	if err != nil { // That must not hide the state of the lock.
		in.Out.Warnf("a leader, last run or latch may be missing: %v", err)
	}
	deadlocks := in.deadlocks(ctx, hs, in.Out.Warnf)
	switch {
	case len(hs) == 0:
		return in.showNotHeld(name, r, ws)
	case in.JSON:
		return in.showJSON(hs, r, ws, deadlocks, in.shardGroup(ctx, hs))
	}
	defer explainDeadlocks(deadlocks, hs, in.Out.Warnf)
	return in.showText(hs, r, ws, in.shardGroup(ctx, hs))
}

func (in *inspector) showText(hs []holdfast.Holder, r admin.Record, ws []holdfast.Waiter, group *shardgroup.Group) error {
	store := in.Store.Client.Store() + ": " + in.Store.Location()
	var parts []string
	for _, e := range output.NewEntries(hs, recordList(r)) {
		if e.Record.Kind == output.KindOnce {
			parts = append(parts, output.JobDetails(e, store, in.Out.Sanitize, output.StdoutWidth()))
		} else {
			parts = append(parts, output.Details(e, store, in.Out.Sanitize))
		}
	}
	if group != nil {
		parts = append(parts, output.GroupDetails(group, in.Out.Sanitize))
	}
	if len(ws) > 0 {
		parts = append(parts, output.QueueTable(ws))
	}
	return output.Write(strings.Join(parts, "\n"))
}

// showJSON prints the queue only once, because both lists can be long.
func (in *inspector) showJSON(hs []holdfast.Holder, r admin.Record, ws []holdfast.Waiter, deadlocks lockjson.Deadlocks, group *shardgroup.Group) error {
	records := output.NewHolds(hs)
	for i := range records {
		records[i].Store, records[i].Scope, records[i].Place = in.Store.Client.Store(), in.Store.Address(), admin.Of(in.Store.Client).Place()
		deadlocks.Annotate(&records[i])
	}
	records[0].Queue, records[0].Stored = lockjson.NewQueue(ws), lockjson.NewStoredInFull(r)
	records[0].Group = group
	return output.WriteRecords(records...)
}

// showNotHeld prints the record and the waiters of a lock without holders. In JSON they are
// part of the error, because each line of standard output stands for a hold.
func (in *inspector) showNotHeld(name string, r admin.Record, ws []holdfast.Waiter) error {
	notHeld := in.NotHeldError(name, ws)
	if r.Kind == output.KindLatch {
		notHeld = exit.Errorf(exit.NotHeld, "%q is a closed latch, not a held lock%s", name, in.Store.LocationSuffix())
	}
	switch {
	case len(ws) == 0 && r.Kind == "":
		return notHeld
	case in.JSON:
		in.Out.Emit(output.Event{
			Event: "error", Code: new(exit.NotHeld), Reserved: len(ws) > 0, Queue: lockjson.NewQueue(ws), Stored: lockjson.NewStoredInFull(r),
			Message: notHeld.Error(),
		})
		return exit.Silent(exit.NotHeld)
	}
	return cmp.Or(in.showText(nil, r, ws, nil), notHeld)
}
