// Package storeutil has the rules that all stores share: how a client is opened, which
// requests are valid, and how a refusal is reported.
package storeutil

import (
	"cmp"
	"context"
	"errors"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/storeurl"
)

// Open returns a client for s, and pings it unless o.NoPing is set. The options may be
// nil. If Open fails, it closes s.
func Open(ctx context.Context, s driver.Store, o *holdfast.Options) (*holdfast.Client, error) {
	c, err := holdfast.New(s, o)
	if err != nil {
		_ = s.Close(ctx)
		return nil, err
	}
	if o != nil && o.NoPing {
		return c, nil
	}
	if err := c.Ping(context.WithValue(ctx, openingKey{}, true)); err != nil {
		_ = c.Close(ctx)
		// Drop the name of the operation, so that holdfast.Open adds its own and the URL.
		return nil, cmp.Or(errors.Unwrap(err), err)
	}
	return c, nil
}

// ClientOptions returns a copy of o, which may be nil, with the epoch and the TTL of a URL.
func ClientOptions(url string, o *holdfast.Options) holdfast.Options {
	opts := *cmp.Or(o, &holdfast.Options{})
	if epoch := storeurl.Epoch(url); epoch != nil {
		opts.Epoch = *epoch
	}
	opts.TTL = cmp.Or(opts.TTL, storeurl.TTL(url))
	return opts
}

type openingKey struct{}

// Opening reports whether ctx is that of the ping that Open sends. A store may then
// accept a server that cannot grant locks, so that operators can still inspect it.
func Opening(ctx context.Context) bool { return ctx.Value(openingKey{}) != nil }

// PatientRenewals is the result of driver.Store.PatientRenewals for a store that has enough connections.
const PatientRenewals = 16
