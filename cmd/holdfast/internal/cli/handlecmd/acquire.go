package handlecmd

import (
	"cmp"
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/locker"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/wait"
	"github.com/holdfast-go/holdfast/internal/admin"
)

// detacher implements "holdfast acquire". It waits as a run does, but has no command.
type detacher struct{ *locker.Locker }

// NewAcquire returns the subcommand acquire.
func NewAcquire(out *output.Printer) *cobra.Command {
	d := &detacher{locker.New(out)}
	c := &cobra.Command{
		Use:     "acquire [flags] --ttl DUR NAME",
		Short:   "Acquire a lock, and print a handle to release it later",
		Long:    acquireHelp,
		Example: acquireExamples,
		Annotations: map[string]string{
			cmdline.Operands: cmdline.LockName,
			help.Notes:       acquireNotes,
			help.SeeAlso:     "stores handles events",
		},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) error {
			if err := d.parse(c, args); err != nil {
				return exit.Wrap(err)
			}
			return exit.Wrap(d.run())
		},
	}
	d.StoreFlags.Register(c)
	d.Flags.RegisterSome(c.Flags(), "ttl", "label", "fair")
	d.RegisterWait(c)
	wait.RegisterOutput(c)
	c.Flags().Lookup("ttl").Usage = "time until the lock expires unless it is renewed (required)"
	c.Flags().Lookup("label").Usage = `description shown to other clients (default "acquire")`
	return c
}

func (d *detacher) parse(c *cobra.Command, args []string) (err error) {
	if len(args) > 1 {
		return exit.Usagef("expected one lock name, got %d; to run a command under a lock, use holdfast run NAME -- COMMAND", len(args))
	}
	if d.Name, err = cmdline.LockNameArg(c, args); err != nil {
		return err
	}
	if d.Flags.TTL == 0 { // No default suits a lock that nothing renews.
		return exit.Usagef("missing --ttl; give more time than the work can take, as in --ttl 10m")
	}
	d.Flags.Label = cmp.Or(d.Flags.Label, "acquire")
	return d.Resolve(c)
}

// run succeeds only if it has written the handle. Otherwise it leaves no lock behind.
func (d *detacher) run() error {
	ctx, stop := proc.CancelOnSignal(proc.CatchSignals())
	defer stop()
	d.Prepare()
	h, err := d.acquireAndDetach(ctx)
	if d.Store != nil {
		defer d.Store.Close() // This also releases a lock that was not detached.
	}
	if err == nil {
		if err = d.write(ctx, h); err != nil {
			d.releaseUnwritten(h)
		}
	}
	if sig, ok := proc.CanceledBy(ctx); ok && err != nil {
		return exit.Silent(exit.SignalBase + int(sig))
	}
	return err
}

func (d *detacher) acquireAndDetach(ctx context.Context) (holdfast.Handle, error) {
	var g locker.Grant
	err := d.Retry(ctx, func(timeout time.Duration) (err error) {
		if err := d.Open(ctx, timeout); err != nil {
			return err
		}
		if client := d.Store.Client; !admin.Of(client).CanDetach() {
			return exit.Usagef("the %s store cannot keep a lock after acquire exits; use holdfast run or another store", client.Store())
		}
		g, err = d.Attempt(ctx, timeout)
		return err
	})
	switch {
	case err != nil:
		return "", err
	case g.Borrowed != nil:
		return "", exit.Usagef("an outer run holds lock %q, so acquire would wait for itself; choose another name", d.Name)
	}
	h, err := g.Leases[0].Detach(ctx)
	if err != nil {
		locker.UnlockAll(g.Leases)
	}
	return h, err
}

// write prints the handle. It fails if ctx ends first, as it may while a pipe is full.
func (d *detacher) write(ctx context.Context, h holdfast.Handle) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	done := make(chan error, 1)
	go func() { // If it blocks, it ends with the process.
		if d.Out.JSON {
			result := newResult(d.Store.Client, h)
			result.Handle = h
			done <- output.WriteRecords(result)
		} else {
			done <- output.Write(string(h) + "\n")
		}
	}()
	select {
	case err := <-done:
		return cmp.Or(err, ctx.Err())
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (d *detacher) releaseUnwritten(h holdfast.Handle) {
	ctx, cancel := context.WithTimeout(context.Background(), connect.CloseTimeout)
	defer cancel()
	if err := d.Store.Client.Release(ctx, h); err != nil {
		d.Out.Warnf("lock %q may stay held for up to %s: %v", d.Name, d.Flags.TTL, err)
		return
	}
	d.Out.Emit(output.Event{Event: "released", Name: d.Name, Token: newResult(d.Store.Client, h).Token})
}
