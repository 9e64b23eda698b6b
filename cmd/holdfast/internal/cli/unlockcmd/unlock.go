// Package unlockcmd implements "holdfast unlock", which revokes holds, opens latches and
// forgets last runs.
package unlockcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/lookup"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/epoch"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// followTime is how long --yes tries to revoke a hold of a client whose holds are brief.
const followTime = time.Second

// unlocker implements "holdfast unlock".
type unlocker struct {
	lookup.Command
	now, yes, reset bool
	unrecognized    bool
	owner           string
	token           *int64 // nil without --token
	selected        bool   // --owner or --token was given
}

// NewUnlock returns the subcommand unlock.
func NewUnlock(out *output.Printer) *cobra.Command {
	u := &unlocker{Out: out}
	c := &cobra.Command{
		Use:        "unlock [flags] NAME",
		Short:      "Revoke a lock, open a latch, or forget a last run",
		SuggestFor: []string{"free"},
		Long:       unlockHelp,
		Example:    unlockExamples,
		Annotations: map[string]string{
			cmdline.Operands: cmdline.LockName,
			help.Notes:       unlockNotes,
			help.SeeAlso:     "stores revoking",
		},
		ValidArgsFunction: u.Complete,
		RunE:              cmdline.Run(u.run),
	}
	u.RegisterWithJSON(c)
	f := c.Flags()
	f.BoolVar(&u.now, "now", false, "free the lock immediately, even if the holder is still running")
	f.BoolVarP(&u.yes, "yes", "y", false, "do not ask for confirmation")
	f.BoolVar(&u.unrecognized, "unrecognized", false, "also overwrite or delete what may be other data than a lock")
	f.BoolVar(&u.reset, "reset", false, "forget a job's last run and end its pause; it starts no run")
	f.Var(cmdline.String(&u.owner, "FINGERPRINT"), "owner", "revoke only the hold with this fingerprint, from show (implies --yes)")
	f.Var(cmdline.Parsed(&u.token, "N", parseToken), "token", "revoke only the hold with this fencing token (implies --yes)")
	return c
}

func parseToken(s string) (*int64, error) {
	n, err := strconv.ParseInt(s, 10, 64)
	if err != nil || n < 0 {
		return nil, errors.New("expected the number that holdfast show prints")
	}
	return &n, nil
}

func (u *unlocker) run(c *cobra.Command, args []string) error {
	if err := u.Resolve(c); err != nil {
		return err
	}
	name, err := cmdline.LockNameArg(c, args)
	if err != nil {
		return err
	}
	u.selected = u.owner != "" || u.token != nil
	if !u.selected && c.Flags().Changed("owner") { // with --yes, it would revoke any holder
		return exit.Usagef("--owner is empty; is a variable unset?")
	}
	if u.reset && (u.now || u.owner != "") {
		return exit.Usagef("--reset revokes no lock, so it cannot be used with --now or --owner")
	}
	if u.reset && u.unrecognized {
		return exit.Usagef("--reset revokes no lock, so it cannot be used with --unrecognized")
	}
	return u.WithStore(c.Context(), func() error { return u.unlock(c.Context(), name) })
}

func (u *unlocker) unlock(ctx context.Context, name string) error {
	if u.reset {
		return u.forgetRun(ctx, name)
	}
	hs, err := u.selectHolds(ctx, name)
	switch {
	case err != nil:
		return err
	case len(hs) == 0:
		return u.unlockUnheld(ctx, name)
	case !u.unrecognized && slices.ContainsFunc(hs, isUnrecognized):
		return exit.Errorf(exit.Refused, "%q was left as it is: %w; check the name, or use --unrecognized to overwrite or delete it%s",
			name, holdfast.ErrUnrecognized, u.Store.LocationSuffix())
	case output.AllShared(hs):
		return u.unlockShared(ctx, hs)
	}
	return u.unlockExclusive(ctx, hs[0])
}

func isUnrecognized(h holdfast.Holder) bool { return h.Unrecognized }

func (u *unlocker) options() *holdfast.RevokeOptions {
	return &holdfast.RevokeOptions{Now: u.now, Unrecognized: u.unrecognized}
}

func neverExpires(h holdfast.Holder) bool { return h.Until.IsZero() && !h.Session }

// unlockExclusive revokes the hold of a mutex or a writer.
func (u *unlocker) unlockExclusive(ctx context.Context, h holdfast.Holder) error {
	name := h.Name
	switch {
	case h.Resting && !u.now:
		return exit.Usagef("lock %q was released but is reserved by --at-least for another %s; use --now to free it", name, output.FormatTimeLeft(h))
	case h.Revoked && !u.now:
		return u.report(ctx, h)
	case neverExpires(h) && !u.now:
		return exit.Usagef("lock %q is %s and never expires; use --now to free it", name, output.HeldBy(h))
	case !u.yes && !u.selected && !output.CanConfirm():
		return exit.Usagef("lock %q is %s, and confirmation needs a terminal; use --yes, or %s for this holder only",
			name, output.HeldBy(h), flagsFor(h))
	case !u.yes && !u.selected && !u.confirm(h):
		return exit.Errorf(exit.Held, "lock %q was not revoked", name)
	}
	h, err := u.revoke(ctx, h)
	switch {
	case errors.Is(err, holdfast.ErrNotHeld):
		return u.holdGoneError(ctx, name, err)
	case errors.Is(err, holdfast.ErrRefused):
		return exit.Errorf(exit.Code(err), "%s", strings.ReplaceAll(err.Error(), "; free it immediately instead", "; use --now to free it"))
	case err != nil:
		return err
	}
	return u.report(ctx, h)
}

// revoke revokes h and returns it. If h ends first and the user did not choose it, a later
// hold of the same client takes its place. Another client's job is never revoked instead.
func (u *unlocker) revoke(ctx context.Context, h holdfast.Holder) (holdfast.Holder, error) {
	client, o := u.Store.Client, u.options()
	err := client.Revoke(ctx, h, o)
	if !u.yes || u.selected || h.Foreign {
		return h, err
	}
	for start := time.Now(); errors.Is(err, holdfast.ErrNotHeld) && time.Since(start) < followTime; {
		time.Sleep(lookup.Interval)
		if next, lookupErr := client.Holder(ctx, h.Name); lookupErr == nil && next.Owner == h.Owner && next.Kind == h.Kind && !next.Resting {
			h, err = next, client.Revoke(ctx, next, o)
		}
	}
	return h, err
}

// isToken reports whether --token is a token of the store, with or without the epoch.
func (u *unlocker) isToken(token int64) bool {
	return *u.token == token || *u.token == epoch.Add(token, u.Store.Client.Epoch())
}

// selectHolds returns the one hold that matches --owner and --token or, without these
// flags, all shared holds. It returns none if the lock is free.
func (u *unlocker) selectHolds(ctx context.Context, name string) ([]holdfast.Holder, error) {
	all, err := u.Holders(ctx, name)
	if err != nil {
		return nil, err
	}
	var matches []holdfast.Holder
	for _, h := range all {
		ownerFits := u.owner == "" || h.Fingerprint == u.owner
		tokenFits := u.token == nil || u.isToken(h.Token)
		if ownerFits && tokenFits {
			matches = append(matches, h)
		}
	}
	switch i := slices.IndexFunc(all, func(h holdfast.Holder) bool { return h.Owner == u.owner }); {
	case len(all) == 0:
		return nil, nil
	case len(matches) == 0 && i >= 0:
		return nil, exit.Usagef("--owner %s is a client ID, not the fingerprint of its hold of %q; use %s", u.owner, name, flagsFor(all[i]))
	case len(matches) == 0:
		return nil, holderChangedError(all)
	case len(matches) > 1 && (u.selected || !output.AllShared(matches)):
		return nil, exit.Usagef("lock %q has %d holders; select one with --owner and its fingerprint from holdfast show", name, len(matches))
	}
	return matches, nil
}

// confirm describes the hold and asks the user whether to revoke it.
func (u *unlocker) confirm(h holdfast.Holder) bool {
	u.Out.Printf("holder", "lock %q is %s%s%s", h.Name, output.HeldBy(h), tokenSuffix(h), u.Store.LocationSuffix())
	if h.Unrecognized {
		u.Out.Printf("holder", "%v, which would be lost", holdfast.ErrUnrecognized)
	}
	switch {
	case h.Resting:
		return u.Out.Confirm("free it before its --at-least has passed?", os.Stdin)
	case u.now:
		u.Out.Printf("holder", "with --now, another process may acquire the lock while this holder is still running")
		return u.Out.Confirm("free it now?", os.Stdin)
	}
	u.Out.Printf("holder", "%s", describeRevocation(h))
	return u.Out.Confirm("revoke it?", os.Stdin)
}

// report prints the state of a hold after it was revoked.
func (u *unlocker) report(ctx context.Context, h holdfast.Holder) error {
	stillHeld := !u.now
	if stillHeld {
		hs, err := u.Store.Client.HoldersOf(ctx, h.Name)
		i := slices.IndexFunc(hs, sameHold(h))
		switch {
		case err != nil:
			u.Out.Warnf("lock %q was revoked, but its current state is unknown: %v", h.Name, err)
			if !u.JSON {
				return nil
			}
		case i >= 0:
			h = hs[i]
		default:
			stillHeld = false
		}
	}
	if u.JSON {
		return output.WriteRecords(revokedRecord(h, stillHeld))
	}
	u.Out.Infof("revoked", "%s", u.outcome(h, stillHeld))
	return nil
}

func sameHold(h holdfast.Holder) func(holdfast.Holder) bool {
	return func(x holdfast.Holder) bool { return x.Fingerprint == h.Fingerprint && x.Token == h.Token }
}

func revokedRecord(h holdfast.Holder, stillHeld bool) lockjson.Hold {
	r := lockjson.NewHold(h, time.Now())
	r.State = "revoked"
	if !stillHeld {
		r.State, r.Until, r.Left = "free", time.Time{}, nil
	}
	return r
}

// outcome describes whether the lock is free and whether its holder was notified.
func (u *unlocker) outcome(h holdfast.Holder, stillHeld bool) string {
	switch {
	case stillHeld:
		return fmt.Sprintf("lock %q was revoked: %s", h.Name, describeRevocation(h))
	case !u.now:
		return fmt.Sprintf("lock %q was revoked and its holder has released it", h.Name)
	case h.Resting:
		return fmt.Sprintf("lock %q is free", h.Name)
	case h.Foreign || h.Detached:
		return fmt.Sprintf("lock %q is free; its last holder cannot be notified and may still be running: %s", h.Name, output.NewHolder(h).Identity())
	}
	return fmt.Sprintf("lock %q is free; its last holder was asked to stop but may still be running: %s", h.Name, output.NewHolder(h).Identity())
}

// describeRevocation explains how revoking h affects its holder and when the lock
// becomes free.
func describeRevocation(h holdfast.Holder) string {
	switch {
	case h.Detached:
		return "its handle can no longer renew it, but its user is not notified; the lock is free once released, or in at most " + output.FormatTimeLeft(h)
	case h.Foreign && h.Session:
		return "the holder does not use Holdfast and may keep running; the lock lasts as long as its session"
	case h.Session:
		return "the holder is asked to stop; the lock is free once the holder releases it or its session ends"
	case h.Foreign:
		return "the holder does not use Holdfast and may keep running; the lock expires in " + output.FormatTimeLeft(h)
	}
	return "the holder is asked to stop; the lock is free once the holder releases it, or in at most " + output.FormatTimeLeft(h)
}

// holdGoneError returns the error for a hold that ended before it could be revoked.
// The exit code depends on whether the lock has a new holder.
func (u *unlocker) holdGoneError(ctx context.Context, name string, revokeErr error) error {
	hs, err := u.Holders(ctx, name)
	switch {
	case err != nil:
		return &exit.Error{Code: exit.Held, Err: revokeErr}
	case len(hs) == 0:
		return u.NotHeldError(name, u.Waiters(ctx, name))
	}
	return holderChangedError(hs)
}

func holderChangedError(hs []holdfast.Holder) error {
	h, b := hs[0], output.HeldBy(hs...)
	text := fmt.Sprintf("%s %s", b.Verb(), b)
	if h.Kind != output.KindPermit { // Otherwise b names several holders.
		text += ", fingerprint " + h.Fingerprint + tokenSuffix(h)
	}
	return exit.Errorf(exit.Held, "lock %q was not revoked: the holder has changed; it %s", h.Name, text)
}

// flagsFor returns the flags that select only h.
func flagsFor(h holdfast.Holder) string {
	if h.Foreign {
		return "--owner " + h.Fingerprint
	}
	return fmt.Sprintf("--owner %s --token %d", h.Fingerprint, h.Token)
}

func tokenSuffix(h holdfast.Holder) string {
	if h.Foreign {
		return ""
	}
	return fmt.Sprintf(", token %d", h.Token)
}
