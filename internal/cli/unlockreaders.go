package cli

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/cli/exit"
	"github.com/holdfast-go/holdfast/internal/cli/output"
)

// unlockReaders revokes the shared holds hs. It leaves alone the readers that arrive later.
func (u *unlocker) unlockReaders(ctx context.Context, hs []holdfast.Holder) error {
	name := hs[0].Name
	switch i := slices.IndexFunc(hs, neverExpires); {
	case !u.now && !slices.ContainsFunc(hs, func(h holdfast.Holder) bool { return !h.Revoked }):
		return u.reportReaders(ctx, hs)
	case !u.now && i >= 0:
		return exit.Usagef("a reader of lock %q never expires: %s; use --now to remove it", name, output.NewHolder(hs[i]).Identity())
	case !u.yes && !u.selected && !isInteractive():
		return exit.Usagef("lock %q is %s, and confirmation needs a terminal; use --yes for all readers, or %s for this one only",
			name, output.HeldBy(hs...), flagsFor(hs[0]))
	case !u.yes && !u.selected && !u.confirmReaders(hs):
		return exit.Errorf(exit.Held, "lock %q was not revoked", name)
	}
	revoked, err := u.store.client.RevokeAll(ctx, hs, &holdfast.RevokeOptions{Now: u.now})
	switch {
	case err != nil && len(revoked) > 0:
		return fmt.Errorf("revoked only %d of %d readers: %w", len(revoked), len(hs), err)
	case err != nil:
		return err
	case len(revoked) == 0:
		return u.holdGoneError(ctx, name, fmt.Errorf("lock %q: %w by those readers any more", name, holdfast.ErrNotHeld))
	}
	return u.reportReaders(ctx, revoked)
}

// confirmReaders lists the readers and asks the user whether to revoke them.
func (u *unlocker) confirmReaders(hs []holdfast.Holder) bool {
	readers := output.CountReaders(len(hs))
	u.out.Printf("holder", "lock %q is held by %s%s", hs[0].Name, readers, u.locationSuffix())
	for _, h := range hs {
		u.out.Printf("holder", "  %s%s", output.NewHolder(h).Summary(), tokenSuffix(h))
	}
	if u.now {
		u.out.Printf("holder", "with --now, a writer may acquire the lock while a reader is still running")
		return u.out.Confirm("remove "+readers+" now?", os.Stdin)
	}
	u.out.Printf("holder", "%s", describeReaderRevocation(hs))
	return u.out.Confirm("revoke "+readers+"?", os.Stdin)
}

// reportReaders prints the state of shared holds after they were revoked.
func (u *unlocker) reportReaders(ctx context.Context, revoked []holdfast.Holder) error {
	name := revoked[0].Name
	current, err := u.store.client.HoldersOf(ctx, name)
	if err != nil {
		u.out.Warnf("revoked %s of lock %q, but its current state is unknown: %v", output.CountReaders(len(revoked)), name, err)
		if !u.json {
			return nil
		}
		if !u.now {
			current = revoked
		}
	}
	current = slices.DeleteFunc(slices.Clone(current), func(h holdfast.Holder) bool { return h.Kind != output.KindRead })
	var stopping []holdfast.Holder
	records := make([]output.Record, len(revoked))
	for i, h := range revoked {
		j := slices.IndexFunc(current, sameHold(h))
		if j >= 0 {
			h = current[j]
			stopping = append(stopping, h)
		}
		records[i] = revokedRecord(h, j >= 0)
		records[i].Readers = len(current)
	}
	if u.json {
		return output.WriteRecords(records...)
	}
	text := fmt.Sprintf("revoked %s of lock %q", output.CountReaders(len(revoked)), name)
	if others := len(current) - len(stopping); others > 0 {
		text += fmt.Sprintf(", which is also held by %s", strings.Replace(output.CountReaders(others), " ", " other ", 1))
	}
	switch {
	case len(stopping) > 0:
		text += ": " + describeReaderRevocation(stopping)
	case u.now:
		text += "; a removed reader may still be running"
	}
	u.out.Infof("revoked", "%s", text)
	return nil
}

// describeReaderRevocation explains how revoking hs affects the readers and when their
// holds end.
func describeReaderRevocation(hs []holdfast.Holder) string {
	text := "a revoked reader is asked to stop, and keeps its hold until it releases it"
	if last := output.LastToExpire(hs); last.Session {
		text += " or its session ends"
	} else {
		text += ", or for at most " + output.FormatTimeLeft(last)
	}
	if slices.ContainsFunc(hs, func(h holdfast.Holder) bool { return h.Foreign }) {
		text += "; a reader that does not use Holdfast may keep running"
	}
	return text
}
