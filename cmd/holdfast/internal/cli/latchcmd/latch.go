// Package latchcmd implements "holdfast latch" and its subcommands.
package latchcmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/lookup"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/wait"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// retryLimit names the default of LatchOptions.Patience in errors.
const retryLimit = "the fixed limit for retries"

// latcher implements the subcommands of "holdfast latch". It opens the store as a run does.
type latcher struct {
	wait.Waiter
	name  string
	count int // for set
}

// NewLatch returns the subcommand latch.
func NewLatch(out *output.Printer) *cobra.Command {
	c := &cobra.Command{
		Use:                   "latch",
		Short:                 "Wait until a number of events have happened",
		Long:                  latchHelp,
		Example:               latchExamples,
		Annotations:           map[string]string{help.SeeAlso: "latches"},
		DisableFlagsInUseLine: true,
		RunE:                  func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	for _, s := range subcommands {
		c.AddCommand(s.newCmd(out))
	}
	return c
}

// A subcommand is one of those of "holdfast latch".
type subcommand struct {
	use, short, long, examples, notes string
	do                                func(*latcher, context.Context) error
}

var subcommands = []subcommand{
	{"set [flags] NAME COUNT", "Close a latch with a count", setHelp, setExamples, setNotes, (*latcher).set},
	{"down [flags] NAME", "Subtract one from a latch's count", downHelp, downExamples, downNotes, (*latcher).down},
	{"wait [flags] NAME", "Wait until a latch is open", waitHelp, waitExamples, waitNotes, (*latcher).wait},
}

func (s subcommand) newCmd(out *output.Printer) *cobra.Command {
	l := &latcher{Out: out}
	c := &cobra.Command{
		Use:     s.use,
		Short:   s.short,
		Long:    s.long,
		Example: s.examples,
		Annotations: map[string]string{
			cmdline.Operands: cmdline.LatchName,
			help.Notes:       s.notes,
			help.SeeAlso:     "stores latches",
		},
		ValidArgsFunction: func(c *cobra.Command, args []string, prefix string) ([]cobra.Completion, cobra.ShellCompDirective) {
			names := lookup.Command{Flags: l.StoreFlags, Out: out}
			return names.Complete(c, args, prefix)
		},
		RunE: func(c *cobra.Command, args []string) error {
			if err := l.parse(c, args); err != nil {
				return exit.Wrap(err)
			}
			return exit.Wrap(l.run(s.do))
		},
	}
	l.StoreFlags.Register(c)
	if c.Name() == "wait" {
		l.RegisterWait(c)
		c.Flags().Lookup("wait").Usage = "maximum time to wait (default unlimited, but 30s for a store that is unreachable)"
		c.Flags().Lookup("no-wait").Usage = "fail immediately if the latch is closed"
		c.Flags().Lookup("held-exit").Usage = "exit code if the latch is closed, instead of 74 and 75"
	}
	wait.RegisterOutput(c)
	return c
}

func (l *latcher) parse(c *cobra.Command, args []string) (err error) {
	if c.Name() == "set" {
		if len(args) != 2 {
			return exit.Usagef("expected a name and a count; use holdfast latch set NAME COUNT")
		}
		if l.count, err = cmdline.ParseCount(args[1], 0, holdfast.MaxCount); err != nil {
			return exit.Usagef("invalid count %s: %w", argtext.QuoteValue(args[1]), err)
		}
		args = args[:1]
	}
	if c.Name() == "down" && len(args) > 1 {
		return exit.Usagef("expected only a latch name; latch down takes no count, so call it once for each event")
	}
	if l.name, err = cmdline.LockNameArg(c, args); err != nil {
		return err
	}
	return l.Resolve(c)
}

// run opens the store and calls do once. Repeating it could count twice.
func (l *latcher) run(do func(*latcher, context.Context) error) error {
	ctx, stop := proc.CancelOnSignal(proc.CatchSignals())
	defer stop()
	l.Prepare([]string{l.name}, func() string { return l.name }, holdfast.Options{Observer: connect.NewReadObserver(l.Out, "latch", l.name)})
	err := l.Retry(ctx, func(timeout time.Duration) error { return l.Open(ctx, timeout) })
	if err == nil {
		defer l.Store.Close()
		l.Store.PrintWarnings(l.Out)
		err = do(l, ctx)
	}
	if sig, ok := proc.CanceledBy(ctx); ok && err != nil && exit.Code(err) != exit.Unknown {
		return exit.Silent(exit.SignalBase + int(sig))
	}
	return err
}

func (l *latcher) set(ctx context.Context) error {
	switch set, err := l.Store.Client.Latch(l.name, nil).Set(ctx, l.count); {
	case err != nil:
		return connect.MarkUnknown(err)
	case !set:
		return exit.Errorf(exit.Held, "latch %q is closed already and was left as it is; use holdfast unlock to open it", l.name)
	}
	return l.report(l.count)
}

func (l *latcher) down(ctx context.Context) error {
	remaining, err := l.Store.Client.Latch(l.name, nil).CountDown(ctx)
	if errors.Is(err, holdfast.ErrNotHeld) {
		return l.unsetError()
	}
	if err != nil {
		return connect.MarkUnknown(err)
	}
	if remaining < 0 {
		if err := l.checkExists(ctx); err != nil {
			return err
		}
		l.Out.Warnf("latch %q is open already, so nothing was counted", l.name)
	}
	return l.report(max(remaining, 0))
}

// report prints the latch's state with --json.
func (l *latcher) report(count int) error {
	if !l.Out.JSON {
		return nil
	}
	return output.WriteRecords(lockjson.NewUnheld(admin.Record{Name: l.name, Kind: output.KindLatch, Count: count}))
}

func (l *latcher) wait(ctx context.Context) error {
	count, err := l.awaitOpen(ctx)
	switch {
	case err != nil:
		return connect.MarkUnknown(err)
	case count == 0:
		return l.report(0)
	}
	return l.GiveUp(l.event("held", count), fmt.Sprintf("latch %q is closed with a count of %d", l.name, count))
}

// awaitOpen returns the count that remains when the wait ends.
func (l *latcher) awaitOpen(ctx context.Context) (count int, err error) {
	if err := l.checkExists(ctx); err != nil {
		return 0, err
	}
	var o holdfast.LatchOptions
	if l.Wait > 0 {
		o.Wait = max(l.Left(), 1) // The first request always completes.
	}
	latch := l.Store.Client.Latch(l.name, &o)
	if l.NoWait {
		return latch.Count(ctx)
	}
	stop := l.ShowProgress(ctx, func(ctx context.Context) { l.pollCount(ctx, latch) })
	defer stop()
	err = latch.Wait(ctx)
	if held, ok := errors.AsType[*holdfast.HeldError](err); ok && ctx.Err() == nil {
		return held.Count, nil
	}
	if errors.Is(err, holdfast.ErrNotHeld) {
		return 0, l.unsetError()
	}
	return 0, wait.WithFlagLimits(err, retryLimit)
}

// checkExists refuses a latch that is open only because the store has no trace of it. The name may
// be mistyped, or the store another one. Unlike the library, the command does so on every Redis.
func (l *latcher) checkExists(ctx context.Context) error {
	var o holdfast.LatchOptions
	limit := retryLimit
	if l.Wait > 0 {
		o.Patience, limit = max(l.Left(), 1), "the rest of --wait"
	}
	exists, err := l.Store.Client.Latch(l.name, &o).Exists(ctx)
	if !exists && err == nil {
		return l.unsetError()
	}
	return wait.WithFlagLimits(err, limit)
}

func (l *latcher) unsetError() error {
	return exit.Errorf(exit.NotHeld, "latch %q was never set, or the store has forgotten it; check the name and set it first, "+
		"with holdfast latch set NAME 0 if its events have happened%s", l.name, l.Store.LocationSuffix())
}

// pollCount reports each new count until ctx is done.
func (l *latcher) pollCount(ctx context.Context, latch *holdfast.Latch) {
	for delay, last := wait.FirstPollDelay, 0; ctx.Err() == nil; delay = min(2*delay, wait.MaxPollDelay) {
		backoff.Sleep(ctx, delay)
		if count, err := latch.Count(ctx); err == nil && count > 0 && count != last {
			last = count
			l.Out.Emit(l.event("waiting", count))
			if !l.Out.JSON {
				l.Out.SetStatus(fmt.Sprintf("waiting for latch %q, which has a count of %d", l.name, count))
			}
		}
	}
}

func (l *latcher) event(event string, count int) output.Event {
	return output.Event{
		Event: event, Name: l.name, Kind: output.KindLatch, Count: count, Waited: lockjson.Seconds(time.Since(l.Start)),
	}
}
