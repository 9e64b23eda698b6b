package holdfast

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/output/who"
	"github.com/holdfast-go/holdfast/internal/ownerid"
)

// RevokeOptions configures [Client.Revoke]. A nil *RevokeOptions selects the defaults.
type RevokeOptions struct {
	// Now frees the lock immediately, so another owner may acquire it while the old
	// holder is still working. By default the lock stays held until the holder releases
	// it or it expires.
	Now bool

	// Unrecognized also revokes what may not be a lock at all; see Holder.Unrecognized. If it
	// is other data, that data is overwritten or deleted.
	Unrecognized bool
}

// ErrUnrecognized means that a revocation changed nothing, because the name may hold other
// data than a lock. The returned error also matches [ErrRefused].
var ErrUnrecognized = errors.New("it is not in the format of any known lock library and may be other data")

var errUnrecognized = lockerr.Matching(
	fmt.Errorf("%w; set RevokeOptions.Unrecognized to overwrite or delete it", ErrUnrecognized), ErrRefused)

// Revoke revokes the hold that h describes, where h comes from [Client.Holder] or
// [Client.Holders]. If that hold has ended, Revoke changes nothing and returns an
// [ErrNotHeld] that names the current holder.
//
// The holder's lease ends with [ErrRevoked] when the store notifies it or rejects its
// next renewal. A holder that cannot reach the store loses its lease at the deadline.
// Holders that use another library may not notice. A lock that only AtLeast keeps held
// (Holder.Resting) has no holder to notify, and only RevokeOptions.Now frees it.
// What may not be a lock is left alone, with [ErrUnrecognized].
//
// Revoke sends up to three requests, each limited by Options.Timeout. A store that does
// not support it returns [ErrRefused]. After [ErrUnavailable] the outcome is unknown,
// and it is safe to call Revoke again.
func (c *Client) Revoke(ctx context.Context, h Holder, o *RevokeOptions) error {
	return wrap("revoke", h.Name, c.revoke(ctx, h, cmp.Or(o, new(RevokeOptions))))
}

func (c *Client) revoke(ctx context.Context, h Holder, o *RevokeOptions) error {
	if err := c.checkOpened(); err != nil {
		return err
	}
	held, err := c.findHold(ctx, h)
	if err != nil {
		return err
	}
	if err := c.breakHold(ctx, held, o); err != driver.ErrGone {
		return err
	}
	return c.explainGone(ctx, h, o.Now)
}

// breakHold returns driver.ErrGone itself if h has ended.
func (c *Client) breakHold(ctx context.Context, h driver.Holding, o *RevokeOptions) error {
	switch {
	case h.Unrecognized && !o.Unrecognized:
		return errUnrecognized
	case h.Revoked && !o.Now:
		return nil
	}
	var unconfirmed error
	err := c.engine.RequestLimit().Retry(ctx, func(ctx context.Context) error {
		err := c.store.Break(ctx, h.Name, h.Owner, h.Token, o.Now)
		if errors.Is(err, driver.ErrUnknown) {
			unconfirmed = err
		}
		return err
	})
	switch {
	case err == nil:
		return nil
	case unconfirmed != nil && !errors.Is(err, driver.ErrUnknown): // That attempt may have ended the hold.
		return requestError(ctx, unconfirmed)
	case errors.Is(err, driver.ErrGone):
		return driver.ErrGone
	default:
		return requestError(ctx, err)
	}
}

// findHold returns the hold that h describes, including its full owner ID.
func (c *Client) findHold(ctx context.Context, h Holder) (driver.Holding, error) {
	hs, err := c.inspectName(ctx, h.Name)
	if err != nil {
		return driver.Holding{}, err
	}
	i := slices.IndexFunc(hs, func(x driver.Holding) bool {
		return x.Token == h.Token && ownerid.Fingerprint(x.Owner) == h.Fingerprint
	})
	switch {
	case len(hs) == 0:
		return driver.Holding{}, errFree
	case i < 0:
		return driver.Holding{}, holderChanged(newHolder(hs[0]))
	}
	return hs[i], nil
}

// explainGone finds out why the store had no hold to revoke. It returns nil if another
// operator revoked the hold first.
func (c *Client) explainGone(ctx context.Context, h Holder, now bool) error {
	held, err := c.findHold(ctx, h)
	if err == nil && (now || !held.Revoked) {
		return errHolderChanged // the store's replies contradict each other
	}
	return err
}

const errHolderChanged notHeldError = "the holder has changed"

func holderChanged(to Holder) error {
	holder := cmp.Or(who.Process(to.Host, to.PID, strconv.Quote), "owner "+to.Owner) + who.Program("", to.Label, strconv.Quote)
	return fmt.Errorf("%w: now %s holds it, with token %d", errHolderChanged, holder, to.Token)
}
