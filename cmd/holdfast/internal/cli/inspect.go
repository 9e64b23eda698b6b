package cli

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/driver"
)

const (
	completeTimeout = 2 * time.Second // Shell completion is interactive.

	lookupInterval = 2 * time.Millisecond  // between two lookups of a lock that may be changing hands
	freeTime       = 20 * time.Millisecond // how long a lock must be free to be reported as such
)

// inspector holds the flags and the store that ls, show, unlock and doctor share.
type inspector struct {
	storeFlags
	quiet bool
	json  bool
	out   *output.Printer
	store *store
}

func (in *inspector) register(c *cobra.Command) {
	in.storeFlags.register(c)
	c.Flags().BoolVar(&in.quiet, "quiet", false, "suppress warnings and informational messages")
}

func (in *inspector) registerJSON(c *cobra.Command) {
	c.Flags().BoolVar(&in.json, "json", false, "print one JSON object per line to standard output")
}

// resolve validates the flags and applies them to the printer.
func (in *inspector) resolve(c *cobra.Command) error {
	in.out.Quiet, in.out.JSON = in.quiet, in.json
	return in.storeFlags.resolve(c)
}

// withStore opens the store, calls f and closes the store. It skips the ping, so
// that a store that cannot grant locks can still be inspected.
func (in *inspector) withStore(ctx context.Context, f func() error) (err error) {
	if in.store, err = openStore(ctx, &in.storeFlags, in.out, holdfast.Options{NoPing: true}); err != nil {
		return err
	}
	defer in.store.close()
	in.store.printWarnings(in.out)
	return f()
}

// holders returns the holders of a lock. It looks a free lock up again, because one in
// constant use is free for a moment between two holds.
func (in *inspector) holders(ctx context.Context, name string) ([]holdfast.Holder, error) {
	hs, err := in.store.client.HoldersOf(ctx, name)
	for start := time.Now(); err == nil && len(hs) == 0 && time.Since(start) < freeTime; {
		time.Sleep(lookupInterval)
		hs, err = in.store.client.HoldersOf(ctx, name)
	}
	return hs, err
}

// record returns the leader, last run or latch of a name, or the zero Record.
func (in *inspector) record(ctx context.Context, name string) (holdfast.Record, error) {
	r, err := in.store.client.Record(ctx, name)
	if errors.Is(err, holdfast.ErrNotHeld) {
		err = nil
	}
	return r, err
}

// recordList returns a list of r, or none for the zero Record.
func recordList(r holdfast.Record) []holdfast.Record {
	if r.Kind == "" {
		return nil
	}
	return []holdfast.Record{r}
}

// optionalRecord is like record, but only warns about a failure, which must not hide the
// state of the lock.
func (in *inspector) optionalRecord(ctx context.Context, name string) holdfast.Record {
	r, err := in.record(ctx, name)
	if err != nil {
		in.out.Warnf("a leader, last run or latch may be missing: %v", err)
	}
	return r
}

// waiters returns a lock's queue. A store that has none, or fails, gives no list.
func (in *inspector) waiters(ctx context.Context, name string) []holdfast.Waiter {
	ws, err := in.store.client.Waiters(ctx, name)
	if err != nil && !errors.Is(err, holdfast.ErrRefused) {
		in.out.Warnf("%v", err)
	}
	return ws
}

// deadlocks returns the store's deadlocks if there are holds that could be in one. A failure
// must not hide the state of the locks.
func (in *inspector) deadlocks(ctx context.Context, hs []holdfast.Holder) output.Deadlocks {
	if len(hs) == 0 {
		return nil
	}
	ds, err := in.store.client.Deadlocks(ctx)
	if err != nil && !errors.Is(err, holdfast.ErrRefused) {
		in.out.Warnf("deadlocks are not shown: %v", err)
	}
	return output.NewDeadlocks(ds)
}

// explainDeadlocks names the members of each deadlock that one of the holds is in. In JSON they
// are part of the holds.
func (in *inspector) explainDeadlocks(all output.Deadlocks, hs []holdfast.Holder) {
	for _, d := range all.Of(hs) {
		if !in.json {
			in.out.Warnf("%s; stop one of these processes, or revoke one of the locks with holdfast unlock", output.DescribeDeadlock(*d))
		}
	}
}

// notHeldError returns the error for a lock without holders whose queue is ws.
func (in *inspector) notHeldError(name string, ws []holdfast.Waiter) error {
	if len(ws) > 0 {
		return exit.Errorf(exit.NotHeld, "lock %q is not held, but %s%s", name, output.ReservedFor(ws[0]), in.locationSuffix())
	}
	return exit.Errorf(exit.NotHeld, "lock %q is not held%s", name, in.locationSuffix())
}

// location identifies the store in output.
func (in *inspector) location() string { return cmp.Or(in.store.scope, in.store.displayURL) }

// locationSuffix formats the location for the end of a message.
func (in *inspector) locationSuffix() string { return " [" + in.location() + "]" }

// lockNameArg validates and returns the NAME argument.
func lockNameArg(c *cobra.Command, args []string) (string, error) {
	switch {
	case len(args) == 0:
		return "", exit.Usagef("missing lock name; use %s NAME", c.CommandPath())
	case len(args) > 1:
		return "", exit.Usagef("expected one lock name, got %d", len(args))
	}
	if err := driver.CheckName(args[0]); err != nil {
		return "", &exit.Error{Code: exit.Usage, Err: err}
	}
	return args[0], nil
}

// complete returns the names of held locks and of records for shell completion, each with a
// description.
func (in *inspector) complete(c *cobra.Command, args []string, prefix string) (names []cobra.Completion, _ cobra.ShellCompDirective) {
	const noFiles = cobra.ShellCompDirectiveNoFileComp
	in.quiet = true
	if len(args) > 0 || in.resolve(c) != nil {
		return nil, noFiles
	}
	ctx, cancel := context.WithTimeout(context.Background(), completeTimeout)
	defer cancel()
	err := in.withStore(ctx, func() error {
		list, err := in.store.client.List(ctx)
		records, _ := in.store.client.Records(ctx) // The locks are still useful.
		for _, e := range output.NewEntries(list.Holders, records) {
			fits := c.Parent().Name() != "latch" || e.Record.Kind == output.KindLatch
			if name := e.Name(); fits && strings.HasPrefix(name, prefix) && !strings.ContainsFunc(name, output.Unprintable) {
				names = append(names, cobra.CompletionWithDesc(name, in.out.Sanitize(e.Summary())))
			}
		}
		return err
	})
	if err != nil {
		return nil, noFiles
	}
	return names, noFiles
}
