package cli

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
	"github.com/holdfast-go/holdfast/internal/backoff"
)

// latcher implements the subcommands of "holdfast latch". It opens the store as a run does.
type latcher struct {
	runner
	count int // for set
}

func newLatchCmd(out *output.Printer) *cobra.Command {
	c := &cobra.Command{
		Use:                   "latch",
		Short:                 "Wait until a number of events have happened",
		Long:                  latchHelp,
		Example:               latchExamples,
		DisableFlagsInUseLine: true,
		RunE:                  func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(
		newLatchSubcommand(out, "set [flags] NAME COUNT", "Close a latch with a count", (*latcher).set),
		newLatchSubcommand(out, "down [flags] NAME", "Subtract one from a latch's count", (*latcher).down),
		newLatchSubcommand(out, "wait [flags] NAME", "Wait until a latch is open", (*latcher).wait),
	)
	return c
}

func newLatchSubcommand(out *output.Printer, use, short string, do func(*latcher, context.Context) error) *cobra.Command {
	l := &latcher{runner: runner{out: out}}
	c := &cobra.Command{
		Use:                   use,
		Short:                 short,
		Long:                  latchHelp,
		Example:               latchExamples,
		DisableFlagsInUseLine: true,
		ValidArgsFunction: func(c *cobra.Command, args []string, prefix string) ([]cobra.Completion, cobra.ShellCompDirective) {
			return (&inspector{storeFlags: l.flags.storeFlags, out: out}).complete(c, args, prefix)
		},
		RunE: func(c *cobra.Command, args []string) error {
			if err := l.parse(c, args); err != nil {
				return exit.Wrap(err)
			}
			return exit.Wrap(l.run(do))
		},
	}
	if c.Name() == "wait" {
		l.flags.registerSome(c, waitFlags...)
		c.Flags().Lookup("wait").Usage = "maximum time to wait (default unlimited, but 30s for a store that is unreachable)"
		c.Flags().Lookup("no-wait").Usage = "fail immediately if the latch is closed"
		c.Flags().Lookup("held-exit").Usage = "exit code if the latch is closed, instead of 74 and 75"
	} else {
		l.flags.registerSome(c)
	}
	return c
}

func (l *latcher) parse(c *cobra.Command, args []string) (err error) {
	if c.Name() == "set" {
		if len(args) != 2 {
			return exit.Usagef("expected a name and a count; use holdfast latch set NAME COUNT")
		}
		if err := (&countValue{value: &l.count, max: holdfast.MaxCount}).Set(args[1]); err != nil {
			return exit.Usagef("invalid count %s: %w", quoteValue(args[1]), err)
		}
		args = args[:1]
	}
	if l.name, err = lockNameArg(c, args); err != nil {
		return err
	}
	return l.flags.resolve(c)
}

// run opens the store and calls do once. Repeating it could count twice.
func (l *latcher) run(do func(*latcher, context.Context) error) error {
	ctx, stop := proc.CancelOnSignal(proc.CatchSignals())
	defer stop()
	l.prepare()
	if !l.out.JSON { // The run's warning is about a lock.
		var once sync.Once
		l.observe = func(_ context.Context, e holdfast.Event) {
			if e.Kind == holdfast.AcquireFailed {
				once.Do(func() { l.out.Warnf("latch %q cannot be read (retrying): %v", l.name, e.Err) })
			}
		}
	}
	err := l.retry(ctx, func(timeout time.Duration) error { return l.open(ctx, timeout) })
	if err == nil {
		defer l.store.close()
		l.store.printWarnings(l.out)
		err = do(l, ctx)
	}
	if sig, ok := proc.CanceledBy(ctx); ok && err != nil && exit.Code(err) != exit.Unknown {
		return exit.Silent(exit.SignalBase + int(sig))
	}
	return err
}

func (l *latcher) set(ctx context.Context) error {
	switch set, err := l.store.client.Latch(l.name, nil).Set(ctx, l.count); {
	case err != nil:
		return markUnknown(err)
	case !set:
		return exit.Errorf(exit.Held, "latch %q is closed already and was left as it is; use holdfast unlock to open it", l.name)
	}
	return l.report(l.count)
}

func (l *latcher) down(ctx context.Context) error {
	remaining, err := l.store.client.Latch(l.name, nil).CountDown(ctx)
	if err != nil {
		return markUnknown(err)
	}
	if remaining < 0 { // The name may be mistyped, or the store another one.
		l.out.Warnf("latch %q is open already, or was never set, so nothing was counted", l.name)
	}
	return l.report(max(remaining, 0))
}

// markUnknown gives an update that may have been applied its own exit code.
func markUnknown(err error) error {
	if errors.Is(err, holdfast.ErrUnknown) {
		return &exit.Error{Code: exit.Unknown, Err: err}
	}
	return err
}

// report prints the latch's state with --json.
func (l *latcher) report(count int) error {
	if !l.out.JSON {
		return nil
	}
	return output.WriteRecords(output.NewUnheld(holdfast.Record{Name: l.name, Kind: output.KindLatch, Count: count}))
}

func (l *latcher) wait(ctx context.Context) error {
	count, err := l.awaitOpen(ctx)
	switch {
	case err != nil:
		return err
	case count == 0:
		return l.report(0)
	}
	code, waited := l.flags.heldCode(exit.Timeout), time.Since(l.start)
	if l.flags.noWait {
		code = l.flags.heldCode(exit.Held)
	}
	e := l.event("held", count)
	e.Code = &code
	l.out.Emit(e)
	if !l.out.JSON {
		l.out.Infof("held", "latch %q is closed with a count of %d (%s)", l.name, count, l.describeWait(waited))
	}
	return exit.Silent(code)
}

// awaitOpen returns the count that remains when the wait ends.
func (l *latcher) awaitOpen(ctx context.Context) (count int, err error) {
	var o holdfast.LatchOptions
	if l.flags.wait > 0 {
		o.Wait = max(l.waitLeft(), 1) // The first request always completes.
	}
	latch := l.store.client.Latch(l.name, &o)
	if l.flags.noWait {
		return latch.Count(ctx)
	}
	defer l.showProgress(ctx, latch)()
	err = latch.Wait(ctx)
	if held, ok := errors.AsType[*holdfast.HeldError](err); ok && ctx.Err() == nil {
		return held.Count, nil
	}
	return 0, withFlagLimits(err, "the fixed limit for retries")
}

// showProgress is like startProgress, but reports the count.
func (l *latcher) showProgress(ctx context.Context, latch *holdfast.Latch) (stop func()) {
	if !l.out.ShowsProgress() {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for delay, last := firstPollDelay, 0; ctx.Err() == nil; delay = min(2*delay, maxPollTicks*pollInterval) {
			backoff.Sleep(ctx, delay)
			if count, err := latch.Count(ctx); err == nil && count > 0 && count != last {
				last = count
				l.out.Emit(l.event("waiting", count))
				if !l.out.JSON {
					l.out.SetStatus(fmt.Sprintf("waiting for latch %q, which has a count of %d", l.name, count))
				}
			}
		}
	}()
	return func() {
		cancel()
		<-done
		l.out.ClearStatus()
	}
}

func (l *latcher) event(event string, count int) output.Event {
	return output.Event{
		Event: event, Name: l.name, Kind: output.KindLatch, Stored: output.Stored{Count: count}, Waited: output.Seconds(time.Since(l.start)),
	}
}

const latchHelp = `A latch makes processes wait until a number of events have happened. Latch set
closes it with a COUNT, latch down subtracts one, and latch wait returns when
the count is zero. The latch is then open, and can be set again.

A latch that was never set is open, so set it before any other process starts.
Set does not change a closed latch, and down does not change an open one.

A closed latch never expires. Use --wait if an event may never happen, and
holdfast unlock NAME to open the latch by hand. A latch that the store loses, as
Redis can in a restart, is open. A redlock:// store has no latches.

With --json, the result is an object on standard output with name, kind, state
(open or closed) and, if closed, count. Wait also prints the events waiting and
held to standard error, with the count.

Exit codes:
    0  success
   64  invalid flag, value or name, or the store has no latches
   69  the store is unreachable; nothing has changed
   70  set, down: the latch may have changed; check it before you try again
   74  wait: the latch is closed and --wait expired
   75  set: the latch is closed already; wait: it is, and --no-wait was given
   77  the store refused the request, or NAME has another kind
128+n  signal n canceled the command
In wait, --held-exit replaces 74 and 75.`

const latchExamples = `  holdfast latch set shards 3
  ./import-shard && holdfast latch down shards   # on each of three machines
  holdfast latch wait --wait 1h shards && ./build-index`
