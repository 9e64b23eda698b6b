package unlockcmd

import (
	"context"
	"fmt"
	"os"
	"slices"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// unlockShared revokes hs, which are readers or holds of permits. It leaves alone the
// holders that arrive later.
func (u *unlocker) unlockShared(ctx context.Context, hs []holdfast.Holder) error {
	name, noun := hs[0].Name, output.HolderNoun(hs[0].Kind)
	switch i := slices.IndexFunc(hs, neverExpires); {
	case !u.now && !slices.ContainsFunc(hs, func(h holdfast.Holder) bool { return !h.Revoked }):
		return u.reportShared(ctx, hs)
	case !u.now && i >= 0:
		return exit.Usagef("a %s of lock %q never expires: %s; use --now to remove it", noun, name, output.NewHolder(hs[i]).Identity())
	case !u.yes && !u.selected && !output.CanConfirm():
		b := output.HeldBy(hs...)
		return exit.Usagef("lock %q %s %s, and confirmation needs a terminal; use --yes for all %ss, or %s for the first only",
			name, b.Verb(), b, noun, flagsFor(hs[0]))
	case !u.yes && !u.selected && !u.confirmShared(hs):
		return exit.Errorf(exit.Held, "lock %q was not revoked", name)
	}
	revoked, err := admin.Of(u.Store.Client).RevokeAll(ctx, hs, u.options())
	switch {
	case err != nil && len(revoked) > 0:
		return fmt.Errorf("revoked only %d of %s: %w", len(revoked), countHolders(hs), err)
	case err != nil:
		return err
	case len(revoked) == 0:
		return u.holdGoneError(ctx, name, fmt.Errorf("lock %q: %w by those %ss any more", name, holdfast.ErrNotHeld, noun))
	}
	return u.reportShared(ctx, revoked)
}

// countHolders returns "1 reader", "2 holders" and so on.
func countHolders(hs []holdfast.Holder) string {
	return output.Count(len(hs), output.HolderNoun(hs[0].Kind))
}

// confirmShared lists the shared holds and asks the user whether to revoke them.
func (u *unlocker) confirmShared(hs []holdfast.Holder) bool {
	holders := countHolders(hs)
	state, risk := "is held by "+holders, "a writer may acquire the lock while a reader"
	if hs[0].Kind == output.KindPermit {
		state, risk = "has "+output.DescribeUsage(lockjson.UsageOf(hs)), "another process may acquire the permits while their holder"
	}
	u.Out.Printf("holder", "lock %q %s%s", hs[0].Name, state, u.Store.LocationSuffix())
	for _, h := range hs {
		text := output.NewHolder(h).Summary()
		if h.Permits > 0 {
			text += ", " + output.Count(h.Permits, "permit")
		}
		u.Out.Printf("holder", "  %s%s", text, tokenSuffix(h))
	}
	if u.now {
		u.Out.Printf("holder", "with --now, %s is still running", risk)
		return u.Out.Confirm("remove "+holders+" now?", os.Stdin)
	}
	u.Out.Printf("holder", "%s", describeSharedRevocation(hs))
	return u.Out.Confirm("revoke "+holders+"?", os.Stdin)
}

// reportShared prints the state of shared holds after they were revoked.
func (u *unlocker) reportShared(ctx context.Context, revoked []holdfast.Holder) error {
	name, kind := revoked[0].Name, revoked[0].Kind
	current, err := u.Store.Client.HoldersOf(ctx, name)
	if err != nil {
		u.Out.Warnf("revoked %s of lock %q, but its current state is unknown: %v", countHolders(revoked), name, err)
		if !u.JSON {
			return nil
		}
		if !u.now {
			current = revoked
		}
	}
	current = slices.DeleteFunc(slices.Clone(current), func(h holdfast.Holder) bool { return h.Kind != kind })
	inUse := lockjson.UsageOf(current).InUse
	var stopping []holdfast.Holder
	records := make([]lockjson.Hold, len(revoked))
	for i, h := range revoked {
		j := slices.IndexFunc(current, sameHold(h))
		if j >= 0 {
			h = current[j]
			stopping = append(stopping, h)
		}
		records[i] = revokedRecord(h, j >= 0)
		records[i].InUse = inUse
		if kind == output.KindRead {
			records[i].Readers = len(current)
		}
	}
	if u.JSON {
		return output.WriteRecords(records...)
	}
	noun := output.HolderNoun(kind)
	text := fmt.Sprintf("revoked %s of lock %q", countHolders(revoked), name)
	if others := len(current) - len(stopping); others > 0 {
		text += ", which has " + output.Count(others, "other "+noun)
	}
	switch {
	case len(stopping) > 0:
		text += ": " + describeSharedRevocation(stopping)
	case u.now:
		text += "; a removed " + noun + " may still be running"
	}
	u.Out.Infof("revoked", "%s", text)
	return nil
}

// describeSharedRevocation explains how revoking hs affects their holders and when the
// holds end.
func describeSharedRevocation(hs []holdfast.Holder) string {
	noun := output.HolderNoun(hs[0].Kind)
	text := "a revoked " + noun + " is asked to stop, and keeps its hold until it releases it"
	if last := output.LastToExpire(hs); last.Session {
		text += " or its session ends"
	} else {
		text += ", or for at most " + output.FormatTimeLeft(last)
	}
	if slices.ContainsFunc(hs, func(h holdfast.Holder) bool { return h.Foreign }) {
		text += "; a " + noun + " that does not use Holdfast may keep running"
	}
	return text
}
