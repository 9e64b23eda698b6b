package admin

import (
	"cmp"
	"context"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/access"
	"github.com/holdfast-go/holdfast/internal/ownerid"
)

// A Listing is the result of [Client.List].
type Listing struct {
	// Holders is ordered by name.
	Holders []holdfast.Holder
	// Omitted is the number of further locks that clients hold, but whose names they did
	// not register. On Redis, a client registers some tens of thousands.
	Omitted int
	// Failures has an error for each server of a cluster whose locks could not be read.
	Failures []error
}

// List is like Holders, but reports what is missing. An error means that there is no list.
func (c Client) List(ctx context.Context) (Listing, error) {
	holders, gaps, err := access.Of(c.Client).List(ctx)
	return Listing{Holders: holders, Omitted: gaps.Omitted, Failures: gaps.Failures}, err
}

// A holdID tells the holds of one name apart.
type holdID struct {
	fingerprint string
	token       int64
}

// RevokeAll is like Revoke for many holds, such as the readers of a lock. It looks
// up each name once, and sends one request for each hold. It skips holds that have ended,
// and stops at the first error. It returns the holders that it revoked, even with an error.
func (c Client) RevokeAll(ctx context.Context, holders []holdfast.Holder, o *holdfast.RevokeOptions) (revoked []holdfast.Holder, err error) {
	inside, o := access.Of(c.Client), cmp.Or(o, new(holdfast.RevokeOptions))
	current := make(map[string]map[holdID]driver.Holding) // by name
	for _, h := range holders {
		if current[h.Name] == nil {
			hs, err := inside.Inspect(ctx, h.Name)
			if err != nil {
				return revoked, c.wrap(ctx, "revoke", h.Name, err)
			}
			current[h.Name] = make(map[holdID]driver.Holding, len(hs))
			for _, x := range hs {
				current[h.Name][holdID{ownerid.Fingerprint(x.Owner), x.Token}] = x
			}
		}
		held, ok := current[h.Name][holdID{h.Fingerprint, h.Token}]
		if !ok {
			continue
		}
		if err := inside.Break(ctx, held, o); err == nil {
			revoked = append(revoked, h)
		} else if err != driver.ErrGone {
			return revoked, c.wrap(ctx, "revoke", h.Name, err)
		}
	}
	return revoked, nil
}
