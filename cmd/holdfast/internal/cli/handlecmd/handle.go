// Package handlecmd implements "holdfast acquire", "holdfast renew" and "holdfast release",
// which hold a lock through a handle instead of a process.
package handlecmd

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/epoch"
	"github.com/holdfast-go/holdfast/internal/textfile"
)

// handleResult is the JSON output of acquire, renew and release.
type handleResult struct {
	Name        string          `json:"name"`
	Token       int64           `json:"token"`
	TokenString string          `json:"token_string,omitempty"`
	Handle      holdfast.Handle `json:"handle,omitempty"` // acquire only
	Until       time.Time       `json:"until,omitzero"`   // renew only
}

func newResult(c *holdfast.Client, h holdfast.Handle) handleResult {
	token := epoch.Add(h.Token(), c.Epoch())
	return handleResult{Name: h.Name(), Token: token, TokenString: epoch.Text(token)}
}

// NewRenew returns the subcommand renew.
func NewRenew(out *output.Printer) *cobra.Command {
	var ttl time.Duration
	c := newHandleCmd(out, func(ctx context.Context, client *holdfast.Client, h holdfast.Handle) (time.Time, error) {
		return client.Renew(ctx, h, ttl)
	})
	c.Use, c.Short, c.Long = "renew [flags] HANDLE", "Extend a lock from acquire", renewHelp
	c.Example = renewExamples
	c.Annotations = map[string]string{help.Notes: renewNotes, help.SeeAlso: "stores handles"}
	c.SuggestFor = []string{"extend", "refresh"}
	c.Flags().Var(cmdline.Duration(&ttl), "ttl", "keep the lock at least this long from now (default the --ttl of acquire)")
	return c
}

// NewRelease returns the subcommand release.
func NewRelease(out *output.Printer) *cobra.Command {
	c := newHandleCmd(out, func(ctx context.Context, client *holdfast.Client, h holdfast.Handle) (time.Time, error) {
		return time.Time{}, connect.MarkUnknown(client.Release(ctx, h))
	})
	c.Use, c.Short, c.Long = "release [flags] HANDLE", "Release a lock from acquire", releaseHelp
	c.Example = releaseExamples
	c.Annotations = map[string]string{help.Notes: releaseNotes, help.SeeAlso: "stores handles"}
	return c
}

// newHandleCmd returns a subcommand that calls use with its argument. use returns the time
// until which the lock is held, if it is.
func newHandleCmd(out *output.Printer, use func(context.Context, *holdfast.Client, holdfast.Handle) (time.Time, error)) *cobra.Command {
	in := &connect.Command{Out: out}
	run := func(c *cobra.Command, args []string) error {
		if err := in.Resolve(c); err != nil {
			return err
		}
		h, err := handleArg(c, args)
		if err != nil {
			return err
		}
		if name := h.Name(); argtext.HasPassword(name) {
			out.Abbreviate(name, argtext.Shorten(name))
		}
		return in.WithStore(c.Context(), func() error {
			// The library resends a request only to a store that has replied before.
			_, _ = in.Store.Client.HoldersOf(c.Context(), h.Name())
			until, err := use(c.Context(), in.Store.Client, h)
			switch {
			case errors.Is(err, holdfast.ErrLost):
				return exit.Errorf(exit.Lost, "%w%s", err, in.Store.LocationSuffix())
			case err != nil || !in.JSON:
				return err
			}
			result := newResult(in.Store.Client, h)
			result.Until = until.UTC().Truncate(time.Millisecond)
			return output.WriteRecords(result)
		})
	}
	c := &cobra.Command{
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              cmdline.Run(run),
	}
	in.RegisterWithJSON(c)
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
		if text, err = textfile.ReadLine(os.Stdin); err != nil {
			return "", exit.Usagef("cannot read the handle: %w", err)
		}
	}
	switch {
	case argtext.IsBlank(text):
		return "", exit.Usagef("the handle is empty; did holdfast acquire fail, or is a variable unset?")
	case argtext.IsHandle(text):
		return holdfast.Handle(text), nil
	case c.Name() == "release" && !argtext.HasHandle(text):
		return "", exit.Usagef("expected a handle from holdfast acquire; to revoke a lock by its name, use holdfast unlock NAME")
	}
	return "", exit.Usagef("the handle is malformed or incomplete; pass exactly what holdfast acquire printed")
}
