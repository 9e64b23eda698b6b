package k8sstore

import (
	"context"
	"errors"
	"net/http"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/k8sstore/internal/api"
)

// pingKey is the key of no name.
const pingKey = "holdfast.locks.ping"

// Ping settles for a read if the probe is refused, as it is for a user who may only inspect locks.
func (b *backend) Ping(ctx context.Context) error {
	err := b.probe(ctx)
	switch api.Status(err) {
	case http.StatusBadRequest, http.StatusForbidden, http.StatusConflict, http.StatusUnprocessableEntity:
		_, err = b.Get(ctx, pingKey)
	}
	return err
}

// probe creates a Lease as a dry run, because no read of Leases reveals a missing namespace.
func (b *backend) probe(ctx context.Context) error {
	var l lease
	_, err := b.api.Do(ctx, http.MethodPost, b.leases()+"?dryRun=All", object{"metadata": object{"name": pingKey}}, &l)
	if !unanswered(err) {
		b.probed.Store(api.Status(err) != http.StatusNotFound)
	}
	if err == nil && l.Metadata.Name != pingKey {
		return api.ErrNotKubernetes
	}
	return err
}

// confirmNamespace keeps a mistyped namespace from looking like one without locks. It costs a
// client that has sent no ping one request.
func (b *backend) confirmNamespace(ctx context.Context) error {
	if !b.probed.Swap(true) {
		if err := b.probe(ctx); api.Status(err) == http.StatusNotFound || unanswered(err) {
			b.probed.Store(false)
			return err
		}
	}
	return nil
}

// unanswered reports whether a request got no reply, or timed out in the server or a gateway.
func unanswered(err error) bool {
	status := api.Status(err)
	return status == http.StatusGatewayTimeout || status == 0 && (errors.Is(err, driver.ErrUnknown) || errors.Is(err, driver.ErrUnavailable))
}
