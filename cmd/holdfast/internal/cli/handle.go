package cli

import (
	"cmp"
	"context"
	"errors"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// detacher implements "holdfast acquire". It waits as a run does, but has no command.
type detacher struct{ runner }

func newAcquireCmd(out *output.Printer) *cobra.Command {
	d := &detacher{runner{out: out}}
	c := &cobra.Command{
		Use:                   "acquire [flags] --ttl DUR NAME",
		Short:                 "Acquire a lock, and print a handle to release it later",
		Long:                  acquireHelp,
		Example:               handleExamples,
		DisableFlagsInUseLine: true,
		ValidArgsFunction:     cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) error {
			if err := d.parse(c, args); err != nil {
				return exit.Wrap(err)
			}
			return exit.Wrap(d.run())
		},
	}
	d.flags.registerSome(c, append([]string{"ttl", "label", "fair"}, waitFlags...)...)
	c.Flags().Lookup("ttl").Usage = "time until the lock expires unless it is renewed (required)"
	c.Flags().Lookup("label").Usage = `description shown to other clients (default "acquire")`
	return c
}

func (d *detacher) parse(c *cobra.Command, args []string) (err error) {
	if len(args) > 1 {
		return exit.Usagef("expected one lock name, got %d; to run a command under a lock, use holdfast run NAME -- COMMAND", len(args))
	}
	if d.name, err = lockNameArg(c, args); err != nil {
		return err
	}
	if d.flags.ttl == 0 { // No default suits a lock that nothing renews.
		return exit.Usagef("missing --ttl; give more time than the work can take, as in --ttl 10m")
	}
	d.flags.label = cmp.Or(d.flags.label, "acquire")
	return d.flags.resolve(c)
}

// run succeeds only if it has written the handle. Otherwise it leaves no lock behind.
func (d *detacher) run() error {
	ctx, stop := proc.CancelOnSignal(proc.CatchSignals())
	defer stop()
	d.prepare()
	h, err := d.acquireAndDetach(ctx)
	if d.store != nil {
		defer d.store.close() // This also releases a lock that was not detached.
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
	var g grant
	err := d.retry(ctx, func(timeout time.Duration) (err error) {
		if err := d.open(ctx, timeout); err != nil {
			return err
		}
		if client := d.store.client; !client.CanDetach() {
			return exit.Usagef("the %s store cannot keep a lock after acquire exits; use holdfast run or another store", client.Store())
		}
		g, err = d.attempt(ctx, timeout)
		return err
	})
	switch {
	case err != nil:
		return "", err
	case g.borrowed != nil:
		return "", exit.Usagef("an outer run holds lock %q, so acquire would wait for itself; choose another name", d.name)
	}
	h, err := g.leases[0].Detach(ctx)
	if err != nil {
		unlockAll(g.leases)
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
		if d.out.JSON {
			done <- output.WriteRecords(handleResult{Name: h.Name(), Token: h.Token(), Handle: h})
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
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	if err := d.store.client.Release(ctx, h); err != nil {
		d.out.Warnf("lock %q may stay held for up to %s: %v", d.name, d.flags.ttl, err)
		return
	}
	d.out.Emit(output.Event{Event: "released", Name: d.name, Token: h.Token()})
}

// handleResult is the JSON output of acquire, renew and release.
type handleResult struct {
	Name   string          `json:"name"`
	Token  int64           `json:"token"`
	Handle holdfast.Handle `json:"handle,omitempty"` // acquire only
	Until  time.Time       `json:"until,omitzero"`   // renew only
}

func newRenewCmd(out *output.Printer) *cobra.Command {
	var ttl time.Duration
	c := newHandleCmd(out, func(ctx context.Context, client *holdfast.Client, h holdfast.Handle) (time.Time, error) {
		return client.Renew(ctx, h, ttl)
	})
	c.Use, c.Short, c.Long = "renew [flags] HANDLE", "Extend a lock from acquire", renewHelp
	c.SuggestFor = []string{"extend", "refresh"}
	c.Flags().Var((*durationValue)(&ttl), "ttl", "keep the lock at least this long from now (default the --ttl of acquire)")
	return c
}

func newReleaseCmd(out *output.Printer) *cobra.Command {
	c := newHandleCmd(out, func(ctx context.Context, client *holdfast.Client, h holdfast.Handle) (time.Time, error) {
		return time.Time{}, markUnknown(client.Release(ctx, h))
	})
	c.Use, c.Short, c.Long = "release [flags] HANDLE", "Release a lock from acquire", releaseHelp
	return c
}

// newHandleCmd returns a subcommand that calls use with its argument. use returns the time
// until which the lock is held, if it is.
func newHandleCmd(out *output.Printer, use func(context.Context, *holdfast.Client, holdfast.Handle) (time.Time, error)) *cobra.Command {
	in := &inspector{out: out}
	run := func(c *cobra.Command, args []string) error {
		if err := in.resolve(c); err != nil {
			return err
		}
		h, err := handleArg(c, args)
		if err != nil {
			return err
		}
		if name := h.Name(); hasPassword(name) {
			out.Abbreviate(name, safeArg(name))
		}
		return in.withStore(c.Context(), func() error {
			// The library resends a request only to a store that has replied before.
			_, _ = in.store.client.HoldersOf(c.Context(), h.Name())
			until, err := use(c.Context(), in.store.client, h)
			switch {
			case errors.Is(err, holdfast.ErrLost):
				return exit.Errorf(exit.Lost, "%w%s", err, in.locationSuffix())
			case err != nil || !in.json:
				return err
			}
			return output.WriteRecords(handleResult{Name: h.Name(), Token: h.Token(), Until: until.UTC().Truncate(time.Millisecond)})
		})
	}
	c := &cobra.Command{
		Example:               handleExamples,
		DisableFlagsInUseLine: true,
		ValidArgsFunction:     cobra.NoFileCompletions,
		RunE:                  func(c *cobra.Command, args []string) error { return exit.Wrap(run(c, args)) },
	}
	in.register(c)
	in.registerJSON(c)
	return c
}

// handleArg validates and returns the HANDLE argument. Its errors never repeat the argument.
func handleArg(c *cobra.Command, args []string) (holdfast.Handle, error) {
	switch {
	case len(args) == 0:
		return "", exit.Usagef("missing handle; use %s HANDLE, or - to read it from standard input", c.CommandPath())
	case len(args) > 1:
		return "", exit.Usagef("expected one handle, got %d arguments", len(args))
	}
	text := args[0]
	if text == "-" {
		var err error
		if text, err = usertext.ReadLine(os.Stdin); err != nil {
			return "", exit.Usagef("cannot read the handle: %w", err)
		}
	}
	switch {
	case isBlank(text):
		return "", exit.Usagef("the handle is empty; did holdfast acquire fail, or is a variable unset?")
	case isHandle(text):
		return holdfast.Handle(text), nil
	case c.Name() == "release" && !handleForm.MatchString(text):
		return "", exit.Usagef("expected a handle from holdfast acquire; to revoke a lock by its name, use holdfast unlock NAME")
	}
	return "", exit.Usagef("the handle is malformed or incomplete; pass exactly what holdfast acquire printed")
}

func isHandle(s string) bool { return holdfast.Handle(s).Name() != "" }

const acquireHelp = `Acquire waits for the lock NAME as run does, prints a handle, and exits. The
lock stays held until holdfast release HANDLE, or until --ttl has passed. Use it
to hold a lock across several steps of a pipeline, on any machine with the same
store. For a single command, prefer holdfast run.

Nothing renews the lock, and nothing stops your work when it expires. Choose a
long enough --ttl, or call holdfast renew HANDLE. Anyone who has the handle can
release the lock, so keep it out of logs.

If acquire gets a signal or cannot write the handle, it releases the lock. It
does not work on a zookeeper:// or redlock:// store.

With --json, it prints an object with name, token (the fencing token) and
handle. The events of run go to standard error.

Exit codes:
    0  the lock was acquired
    1  the handle could not be written
   64  invalid flag, value, name or store, or an outer run holds NAME
   69  the store is unreachable
   74  the lock is held and --wait expired
   75  the lock is held and --no-wait was given
   76  the lock was lost before the handle was made
   77  the store refused the request, or NAME has another kind
128+n  signal n canceled the command
--held-exit replaces 74 and 75. No handle is printed then.`

const renewHelp = `Renew makes a lock from holdfast acquire last at least --ttl from now. It never
shortens the lock, and the handle stays the same. If HANDLE is -, it is read
from standard input, which keeps it out of the process list. A handle does not
name its store, so select the same store as for acquire.

With --json, it prints an object with name, token and until.

Exit codes:
    0  the lock was renewed
   64  invalid flag or value, or a malformed handle
   69  the store is unreachable
   76  the lock has expired, or was released or revoked; stop the work
   77  the store refused the request`

const releaseHelp = `Release releases a lock from holdfast acquire. It never frees a later holder's
lock. If HANDLE is -, it is read from standard input, which keeps it out of the
process list. A handle does not name its store, so select the same store as for
acquire.

With --json, it prints an object with name and token.

Exit codes:
    0  the lock was released
   64  invalid flag or value, or a malformed handle
   69  the store is unreachable; the lock may still be held
   70  a reply was lost: the lock was either released now or lost earlier
   76  the lock had expired or was freed; another process may have held it
   77  the store refused the request`

const handleExamples = `  handle=$(holdfast acquire --ttl 10m deploy) || exit
  ./upload && holdfast renew "$handle" && ./switch-over
  holdfast release "$handle"

  # Pass the handle in a file.
  holdfast acquire --ttl 1h --wait 10m staging >staging.handle
  holdfast release - <staging.handle`
